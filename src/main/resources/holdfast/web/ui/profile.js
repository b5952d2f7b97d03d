// Settings: the user's real name and avatar.

import { html, useRef } from '/lib/preact.js';
import { client, useProfile } from './client.js';
import { toast } from './layers.js';
import { attempt } from './message.js';
import { Avatar } from './parts.js';

// PROTOCOL.md, Limits.
const NAME_MAX = 48;
const AVATAR_PIXELS = 128;
const AVATAR_BYTES_MAX = 8192;
// JPEG qualities to try. The first one that fits the size limit is used.
const QUALITIES = [0.9, 0.8, 0.6, 0.4, 0.2, 0.05];

/** Crops an image to its central square. Returns it as a base64 JPEG, upright and without camera metadata. */
async function cropAvatar(file) {
  const image = await createImageBitmap(file).catch(() => {
    throw new Error('This browser cannot open that image. Choose a .jpg or .png file.');
  });
  const side = Math.min(image.width, image.height);
  const canvas = Object.assign(document.createElement('canvas'), { width: AVATAR_PIXELS, height: AVATAR_PIXELS });
  const context = canvas.getContext('2d');
  // Paint a white background, because a JPEG has no transparency.
  context.fillStyle = '#fff';
  context.fillRect(0, 0, AVATAR_PIXELS, AVATAR_PIXELS);
  // As a protection against fingerprinting, some browsers return noise instead of what was drawn.
  if (context.getImageData(0, 0, 4, 1).data.some(value => value < 250)) {
    throw new Error('This browser does not let the page read images. Allow canvas access, and try again.');
  }
  context.imageSmoothingQuality = 'high';
  context.drawImage(
    image,
    (image.width - side) / 2,
    (image.height - side) / 2,
    side,
    side,
    0,
    0,
    AVATAR_PIXELS,
    AVATAR_PIXELS,
  );
  image.close();
  const encodings = QUALITIES.map(quality => canvas.toDataURL('image/jpeg', quality).split(',')[1]);
  return encodings.find(face => atob(face).length <= AVATAR_BYTES_MAX) ?? encodings.at(-1);
}

export function Profile({ me }) {
  const { name = '', avatarId } = useProfile(me);
  const chooser = useRef();
  const saveName = event => {
    event.preventDefault();
    attempt(
      client.setProfile({ name: new FormData(event.target).get('name') }).then(() => toast('Your name is saved.')),
    );
  };
  const saveAvatar = ({ target }) => {
    const [file] = target.files;
    target.value = '';
    if (file) attempt(cropAvatar(file).then(face => client.setProfile({ face })));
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
        <input ref=${chooser} type="file" accept="image/*" hidden onChange=${saveAvatar} />
        <button type="button" class="button" onClick=${() => chooser.current.click()}>Choose a picture</button>
        ${avatarId && html`<button type="button" class="button quiet"
          onClick=${() => attempt(client.setProfile({ face: '' }))}>Remove the picture</button>`}
      </div>
      <p class="hint">Everyone here can see both, always together with @${me}.</p>
    </section>`;
}
