// Settings: the user's real name and avatar.

import { html, useRef } from '/lib/preact.js';
import { client, useProfile } from './client.js';
import { toast } from './layers.js';
import { attempt } from './message.js';
import { Avatar } from './parts.js';

// PROTOCOL.md, Limits.
const NAME_MAX = 48;
const FACE_PIXELS = 128;
const FACE_BYTES_MAX = 8192;
// JPEG qualities to try. The first one that fits the size limit is used.
const QUALITIES = [0.9, 0.8, 0.6, 0.4, 0.2, 0.05];

/** Crops an image to its central square. Returns it as a base64 JPEG, upright and without camera metadata. */
async function cutFace(file) {
  const picture = await createImageBitmap(file).catch(() => {
    throw new Error('This browser cannot open that image. Choose a .jpg or .png file.');
  });
  const side = Math.min(picture.width, picture.height);
  const canvas = Object.assign(document.createElement('canvas'), { width: FACE_PIXELS, height: FACE_PIXELS });
  const context = canvas.getContext('2d');
  // A JPEG has no transparency.
  context.fillStyle = '#fff';
  context.fillRect(0, 0, FACE_PIXELS, FACE_PIXELS);
  // As a protection against fingerprinting, some browsers return noise instead of what was drawn.
  if (context.getImageData(0, 0, 4, 1).data.some(value => value < 250)) {
    throw new Error('This browser does not let the page read images. Allow canvas access, and try again.');
  }
  context.imageSmoothingQuality = 'high';
  context.drawImage(
    picture,
    (picture.width - side) / 2,
    (picture.height - side) / 2,
    side,
    side,
    0,
    0,
    FACE_PIXELS,
    FACE_PIXELS,
  );
  picture.close();
  const faces = QUALITIES.map(quality => canvas.toDataURL('image/jpeg', quality).split(',')[1]);
  return faces.find(face => atob(face).length <= FACE_BYTES_MAX) ?? faces.at(-1);
}

export function Profile({ me }) {
  const { name = '', faceId } = useProfile(me);
  const chooser = useRef();
  const saveName = event => {
    event.preventDefault();
    attempt(
      client.setProfile({ name: new FormData(event.target).get('name') }).then(() => toast('Your name is saved.')),
    );
  };
  const saveFace = ({ target }) => {
    const [file] = target.files;
    target.value = '';
    if (file) attempt(cutFace(file).then(face => client.setProfile({ face })));
  };
  return html`
    <section>
      <h3>Profile</h3>
      <form class="with-button" onSubmit=${saveName}>
        <input key=${name} class="input" name="name" aria-label="Full name" placeholder="Full name" autocomplete="name" dir="auto"
          maxlength=${NAME_MAX} defaultValue=${name} />
        <button class="button">Save name</button>
      </form>
      <div class="buttons">
        <${Avatar} name=${me} />
        <input ref=${chooser} type="file" accept="image/*" hidden onChange=${saveFace} />
        <button type="button" class="button" onClick=${() => chooser.current.click()}>Choose a picture</button>
        ${faceId && html`<button type="button" class="button quiet"
          onClick=${() => attempt(client.setProfile({ face: '' }))}>Remove the picture</button>`}
      </div>
      <p class="hint">Everyone here can see both, always together with @${me}.</p>
    </section>`;
}
