// Image and file attachments, both in messages and in the tray above the message box.

/** @import { FileInfo } from '../core/files.js' */
/** @import { Message } from '../core/messages.js' */
import { originalOf } from '../core/attachments.js';
import { isImage, isStrip } from '../core/images.js';
import { unsentIn } from '../core/unsent.js';
import { html, useEffect, useLayoutEffect, useRef, useState } from '/lib/preact.js';
import { client, useChat, useCopies } from './client.js';
import { askToConfirm, singleClick } from './confirm.js';
import { hidesConversation } from './address.js';
import { closeDialog, openDialog, openMenu, toast } from './layers.js';
import { Icon, IconButton } from './parts.js';
import { hasMouse } from './viewport.js';

const FILES_MAX = 10;
const BOX = { width: 400, height: 280, sideMin: 48, stripMin: 160 }; // Bounds for a single image, in px.
const SWIPE_MIN = 60; // px
const RETRY_MS = 2_000;
const RETRIES_MAX = 5; // Failed attempts to load an image. The count restarts after a switch to another server.

export function sizeText(bytes) {
  if (bytes < 1e6) return `${Math.ceil(bytes / 1e3)} KB`;
  return bytes < 1e9 ? `${(bytes / 1e6).toFixed(1)} MB` : `${(bytes / 1e9).toFixed(1)} GB`;
}

/** Truncates a long name but keeps its extension visible, because that distinguishes a program from a document. */
export function FileName({ name }) {
  const [, stem, extension = ''] = /^(.*?)(\.[^.]{1,16}[.\s]{0,4})?$/su.exec(name);
  return html`<span class="file-name" dir="ltr"><bdi>${stem}</bdi><bdi dir="ltr">${extension}</bdi></span>`;
}

const isShown = file => isImage(file.type) && !file.removed;
const isPlayed = file => /^(video|audio)\//.test(file.type);

// ---- in a message

/** @param {{ conversation: string, message: Partial<Message> }} props */
export function Attachments({ conversation, message: { key, seq, files, status } }) {
  const images = files.filter(isShown);
  const isSent = status === 'sent';
  return html`
    ${images.length > 0 && html`<div class="images ${images.length > 1 ? 'several' : ''}">
      ${images.map(file => html`<${ImagePreview} key=${file.file} file=${file} isSent=${isSent} source=${{ conversation, seq, files }} />`)}</div>`}
    ${files.filter(file => !isShown(file)).map(file => file.removed
      ? html`<p key=${file.file} class="missing"><bdi>${file.name}</bdi> was removed by an administrator.</p>`
      : html`${isSent && isPlayed(file) && html`<${Player} key=${`player ${file.file}`} file=${file} />`}
        <${FileCard} key=${file.file} file=${file} isSent=${isSent} />`)}
    ${status === 'sending' && html`<${Progress} id=${key} conversation=${conversation} />`}`;
}

/** Returns a file's URL on the connected server, or null until it is known. Changing `attempt` requests it again. */
function useAddress(file, id, isSent, attempt = 0) {
  const connection = useChat(state => state.connection);
  const [address, setAddress] = useState(null);
  useEffect(() => {
    if (isSent)
      client.fileAddress(id).then(
        found => setAddress(`${found}/${encodeURIComponent(file.name)}`),
        () => {},
      );
  }, [id, isSent, connection.since, attempt]);
  return address;
}

/** Returns an object URL for a blob. The URL is revoked when the component unmounts. */
function useBlobAddress(load, id) {
  const [address, setAddress] = useState(null);
  useEffect(() => {
    const made = Promise.resolve(load()).then(blob => blob && URL.createObjectURL(blob));
    made.then(setAddress);
    return () => void made.then(own => own && URL.revokeObjectURL(own));
  }, [id]);
  return address;
}

/**
 * An image that retries if loading fails. Once loaded, it keeps its URL even if the client switches servers.
 *
 * @param {{ file: FileInfo, id: string, isSent: boolean }} props
 */
function Image({ file, id, isSent }) {
  const [loaded, setLoaded] = useState(null);
  const [failures, setFailures] = useState(0);
  const local = useBlobAddress(() => (isSent ? null : client.attachments.get(id)), id);
  const remote = useAddress(file, id, isSent && !loaded, failures);
  useEffect(() => setFailures(0), [remote]);
  const source = loaded ?? local ?? remote;
  if (failures >= RETRIES_MAX) return html`<span class="missing">${file.name} is not available</span>`;
  return (
    source &&
    html`<img key=${failures} src=${source} alt=${file.name} loading="lazy" onLoad=${() => setLoaded(source)}
    onError=${() => setTimeout(() => setFailures(failures + 1), RETRY_MS)} />`
  );
}

/**
 * A clickable image preview. It reserves its space before loading, so that the layout does not shift.
 *
 * @param {{ file: FileInfo, isSent: boolean, source: { conversation: string, seq: number, files: FileInfo[] } }} props
 */
function ImagePreview({ file, isSent, source }) {
  const [width, height] = file.width && file.height ? [file.width, file.height] : [BOX.width, BOX.height];
  const scale = Math.min(1, BOX.width / width, BOX.height / height);
  const widthMin = isTall(file) ? Math.min(width, BOX.stripMin) : 0;
  const shownWidth = Math.max(BOX.sideMin, widthMin, Math.round(width * scale));
  const shownHeight = Math.max(BOX.sideMin, Math.round(height * scale));
  const enlarge = () => {
    const { open } = client.state;
    const lists = [open?.messages, open?.thread?.messages].map(messages =>
      (messages ?? [])
        .filter(({ status }) => status === 'sent')
        .map(({ seq, files }) => ({ conversation: open.name, seq, files })),
    );
    const hasFile = ({ files }) => files.some(one => one.file === file.file);
    const messages = lists.find(list => list.some(hasFile)) ?? [source];
    openDialog('Image', html`<${Gallery} messages=${messages} first=${file.file} isSent=${isSent} />`, { wide: true });
  };
  return html`
    <button type="button" class="image ${isTall(file) ? 'tall' : ''}" title=${file.name} onClick=${enlarge}
      style=${source.files.filter(isShown).length === 1 ? { width: `${shownWidth}px`, aspectRatio: `${shownWidth} / ${shownHeight}` } : null}>
      <${Image} file=${file} id=${file.preview ?? file.file} isSent=${isSent} /></button>`;
}

const isTall = file => isStrip(file) && file.height > file.width;

/**
 * Shows the images of `messages`, beginning with the file `first`. Closes if the image on screen is deleted.
 *
 * @param {{ messages: { files: FileInfo[] }[], first: string, isSent: boolean }} props
 */
function Gallery({ messages, first, isSent }) {
  const [current] = useCopies(messages);
  const [id, setId] = useState(first);
  const images = current.flatMap(message => message.files.filter(isShown));
  const at = images.findIndex(one => one.file === id);
  useLayoutEffect(() => void (at < 0 && closeDialog()), [at]);
  return (
    at >= 0 && html`<${Viewer} images=${images} at=${at} setAt=${to => setId(images[to].file)} isSent=${isSent} />`
  );
}

/**
 * Shows one of `images`. A click zooms to full size; arrow keys and swipes move between images.
 *
 * @param {{ images: FileInfo[], at: number, setAt: (at: number) => void, isSent: boolean }} props
 */
function Viewer({ images, at, setAt, isSent }) {
  const [zoom, setZoom] = useState(null); // While zoomed: the point to center, with x and y from 0 to 1.
  const frame = useRef();
  const touched = useRef(null);
  const file = images[at];
  const move = step => {
    if (!images[at + step]) return;
    setAt(at + step);
    setZoom(null);
  };
  useLayoutEffect(() => {
    const onKeyDown = ({ key }) => !zoom && move({ ArrowLeft: -1, ArrowRight: 1 }[key] ?? NaN);
    addEventListener('keydown', onKeyDown);
    return () => removeEventListener('keydown', onKeyDown);
  });
  useLayoutEffect(() => {
    const { scrollWidth, scrollHeight, clientWidth, clientHeight } = frame.current;
    if (zoom) frame.current.scrollTo(zoom.x * scrollWidth - clientWidth / 2, zoom.y * scrollHeight - clientHeight / 2);
  }, [zoom]);
  const onClick = ({ target, offsetX, offsetY }) =>
    target.matches('img') && setZoom(zoom ? null : { x: offsetX / target.width, y: offsetY / target.height });
  const onTouchEnd = ({ changedTouches: [end] }) => {
    if (!touched.current || zoom || visualViewport.scale > 1) return;
    const [across, down] = [end.clientX - touched.current.clientX, end.clientY - touched.current.clientY];
    if (Math.abs(across) > Math.max(SWIPE_MIN, 2 * Math.abs(down))) move(-Math.sign(across));
  };
  return html`
    <div key=${file.file} ref=${frame} class="enlarged ${zoom ? 'zoomed' : ''} ${isTall(file) ? 'tall' : ''}" tabindex="0" onClick=${onClick}
      onTouchStart=${({ touches }) => (touched.current = touches.length === 1 ? touches[0] : null)} onTouchEnd=${onTouchEnd}>
      <${Image} file=${file} id=${file.file} isSent=${isSent} /></div>
    <footer class="viewer-foot">
      <${FileCard} key=${file.file} file=${file} isSent=${isSent} />
      <span class="viewer-controls"><${IconButton} icon="search" label="Zoom" aria-pressed=${zoom !== null} onClick=${() => setZoom(zoom ? null : { x: 0.5, y: 0 })} />
      ${images.length > 1 && html`
        <${IconButton} icon="back" label="Previous image" aria-disabled=${at === 0} onClick=${() => move(-1)} />
        <small aria-live="polite">${at + 1} of ${images.length}</small>
        <${IconButton} icon="next" label="Next image" aria-disabled=${at === images.length - 1} onClick=${() => move(1)} />`}</span>
    </footer>`;
}

/**
 * Plays audio or video, and resumes at the same position after a failover. A video loads its duration and first frame
 * when it scrolls into view; audio loads nothing until it is played.
 *
 * @param {{ file: FileInfo }} props
 */
function Player({ file }) {
  const address = useAddress(file, file.file, true);
  const element = useRef();
  const position = useRef({ time: 0, isPlaying: false });
  const [hasFailed, setFailed] = useState(false);
  const [wasSeen, setSeen] = useState(false);
  useEffect(() => {
    if (!address) return;
    const { time, isPlaying } = position.current;
    setFailed(false);
    // Add a start time to a video's URL, because Safari otherwise does not show the first frame.
    element.current.src = file.type.startsWith('video/') ? `${address}#t=0.001` : address;
    if (time > 0) element.current.currentTime = time;
    if (isPlaying) element.current.play().catch(() => {});
  }, [address]);
  useEffect(() => {
    if (!file.type.startsWith('video/')) return undefined;
    const observer = new IntersectionObserver(entries => entries.some(each => each.isIntersecting) && setSeen(true));
    observer.observe(element.current);
    return () => observer.disconnect();
  }, []);
  const onTimeUpdate = ({ target }) => {
    if (target.readyState > 0 && !target.error)
      position.current = { time: target.currentTime, isPlaying: !target.paused };
  };
  return html`
    <${file.type.split('/')[0]} ref=${element} class="player" controls playsinline preload=${wasSeen ? 'metadata' : 'none'} aria-label=${file.name}
      onTimeUpdate=${onTimeUpdate} onError=${() => setFailed(true)} />
    ${hasFailed && html`<p class="missing">This file cannot be played here. Download it instead.</p>`}`;
}

/** @param {{ file: FileInfo, isSent: boolean }} props */
function FileCard({ file, isSent }) {
  return html`
    <a class="file" href=${useAddress(file, file.file, isSent)} target="_blank" rel="noreferrer"
      aria-label="${file.name} ${sizeText(file.size)}">
      <${Icon} name="file" /><${FileName} name=${file.name} /> <small>${sizeText(file.size)}</small></a>`;
}

/** Shows the upload progress of an unsent message. */
function Progress({ id, conversation }) {
  const stage = useChat(state => unsentIn(state, conversation).find(one => one.key === id)?.stage);
  const upload = useChat(state => state.uploads[id]);
  const isConnected = useChat(state => state.connection.status === 'connected');
  const { held = stage === 'preparing' ? 0 : 1, size = 1, copies = 0, needed = 0 } = upload ?? {};
  const why = !isConnected
    ? 'Waiting for a connection'
    : held < size
      ? `Uploading, ${Math.floor((100 * held) / size)} %`
      : copies < needed
        ? `Replicating: stored on ${copies} of ${needed} required servers`
        : 'Sending';
  return html`
    <p class="upload"><progress max=${size} value=${held} aria-label="Upload" /> ${stage === 'preparing' ? 'Preparing…' : why}
      <button type="button" class="link-button" onClick=${singleClick(() => client.discard(id))}>Cancel</button></p>`;
}

// ---- before they are sent

const hasFiles = event => event.dataTransfer?.types.includes('Files');

// Stops the browser from navigating to a dropped file.
for (const type of ['dragover', 'drop']) addEventListener(type, event => hasFiles(event) && event.preventDefault());

/** Tracks the files that the user has pasted, dropped or chosen for the draft of a message box. */
export function useAttached({ draft, compose }, box) {
  const { attachments, wantsOriginals = false } = draft();
  const [prepared, setPrepared] = useState({});
  const rejections = useRef(new Set());
  const remove = id => compose({ attachments: draft().attachments.filter(one => one.id !== id) });
  useEffect(() => {
    let isCurrent = true;
    const reject = (id, error) => {
      toast([...rejections.current.add(error.message)].join(' '));
      remove(id);
    };
    setPrepared(known => Object.fromEntries(attachments.map(({ id }) => [id, known[id]])));
    for (const one of attachments) {
      client.attachments.prepare(one).then(
        result => isCurrent && setPrepared(known => ({ ...known, [one.id]: result })),
        error => isCurrent && draft().attachments.some(({ id }) => id === one.id) && reject(one.id, error),
      );
    }
    return () => (isCurrent = false);
  }, [attachments.map(one => one.id).join()]);
  /** Returns true if all `files` were added. */
  const add = files => {
    const room = FILES_MAX - draft().attachments.length;
    if (client.state.isGuest) return toast('Guests cannot send files. Choose a password in the settings first.');
    if (files.length > room) toast(`A message can have at most ${FILES_MAX} files.`);
    rejections.current.clear();
    compose({ attachments: [...draft().attachments, ...[...files].slice(0, room).map(client.attachments.add)] });
    box.current.focus();
    return files.length <= room;
  };
  useLayoutEffect(() => {
    // Returns whether a drop or paste is meant for this message box. The thread's box gets the events inside the thread
    // panel, and all events while that panel covers the conversation. The main box gets the rest.
    const isMine = ({ target }) => {
      const isForThread =
        target.closest?.('.thread') || (document.querySelector('.thread') && hidesConversation('thread'));
      return Boolean(isForThread) === Boolean(box.current.closest('.thread'));
    };
    const onDrop = event =>
      isMine(event) && hasFiles(event) && !document.querySelector('dialog[open]') && add(event.dataTransfer.files);
    const onPaste = event => {
      if (!isMine(event) || !pastesFiles(event)) return;
      event.preventDefault();
      add(event.clipboardData.files);
    };
    addEventListener('drop', onDrop);
    addEventListener('paste', onPaste);
    return () => {
      removeEventListener('drop', onDrop);
      removeEventListener('paste', onPaste);
    };
  }, []);
  const items = attachments.map(one => ({ ...one, prepared: prepared[one.id] }));
  return { items, add, remove, wantsOriginals, setWantsOriginals: on => compose({ wantsOriginals: on }) };
}

/**
 * Asks before files are sent whose location data could not be removed.
 *
 * @param {{ name: string }[]} files
 */
export function askToReveal(files) {
  const content = html`
    <p>This browser cannot remove location data from:</p>
    <p class="removed card">${files.map(file => html`<${FileName} name=${file.name} />`)}</p>
    <p>Everyone who can read the message may see where it was taken.</p>`;
  return askToConfirm('Send with location data?', content, 'Send anyway');
}

/** Returns whether a paste attaches files. Office programs add an image of the copied text, which does not count. */
export const pastesFiles = ({ clipboardData: { files, types } }) =>
  files.length > 0 && !(types.includes('text/plain') && types.includes('text/html'));

const isVideo = ({ type, prepared }) => type?.startsWith('video/') && !prepared?.width;

/** @param {{ attached: ReturnType<typeof useAttached> }} props */
export function Tray({ attached: { items, remove, wantsOriginals, setWantsOriginals } }) {
  if (items.length === 0) return null;
  return html`
    <div class="tray">
      <ul aria-label="Attached files">
        ${items.map(({ id, name, prepared }) => html`
          <li key=${id}>
            ${prepared?.width ? html`<${Thumbnail} blob=${prepared.preview ?? prepared.blob} />` : html`<${Icon} name="file" />`}
            <span><${FileName} name=${name} /><small>${prepared ? sizeText(((wantsOriginals && originalOf(prepared)) || prepared).blob.size)
              : 'Preparing…'}</small></span>
            <${IconButton} icon="close" label="Remove ${name}" size=${14} onClick=${() => remove(id)} /></li>`)}
      </ul>
      ${items.filter(item => item.prepared?.isUnchanged && !isVideo(item)).map(({ id, name }) => html`
        <p key=${id}>This browser cannot convert ${name}. It is sent as it is, and may reveal where it was taken.</p>`)}
      ${items.some(isVideo) && html`
        <p>A video is sent as it is. It keeps its location data, and may reveal where it was taken.</p>`}
      ${items.some(item => originalOf(item.prepared)) && html`
        <label><input type="checkbox" checked=${wantsOriginals} onChange=${event => setWantsOriginals(event.target.checked)} />
          Send originals, which may reveal where they were taken</label>`}
    </div>`;
}

function Thumbnail({ blob }) {
  const address = useBlobAddress(() => blob, blob);
  return address && html`<img src=${address} alt="" />`;
}

/** The attach button. On a phone it also offers the camera. */
export function AttachButton({ add }) {
  const chooser = useRef();
  const camera = useRef();
  const onChange = ({ target }) => {
    add(target.files);
    target.value = '';
  };
  const open = event =>
    hasMouse()
      ? chooser.current.click()
      : openMenu(event.currentTarget, 'Attach', [
          { label: 'Take a photo', icon: 'camera', run: () => camera.current?.click() },
          { label: 'Choose images or files', icon: 'file', run: () => chooser.current?.click() },
        ]);
  return html`
    <${IconButton} icon="clip" label="Attach" onClick=${open} />
    <input ref=${chooser} type="file" multiple hidden onChange=${onChange} />
    <input ref=${camera} type="file" accept="image/*" capture="environment" hidden onChange=${onChange} />`;
}
