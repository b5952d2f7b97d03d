// Pictures and files: in a message, and above the box to write in before they are sent.

/** @import { FileInfo } from '../core/files.js' */
/** @import { Message } from '../core/messages.js' */
import { isPicture, prepare } from '../core/pictures.js';
import { html, useEffect, useRef, useState } from '/lib/preact.js';
import { client, useChat } from './client.js';
import { hidesConversation } from './address.js';
import { openDialog, openMenu, toast } from './layers.js';
import { Icon, IconButton } from './parts.js';
import { hasMouse } from './viewport.js';

const FILES_MAX = 10;
const BYTES_MAX = 10 << 20;
const BOX = { width: 400, height: 280, sideMin: 48 }; // The room of a single picture, px.
const RETRY_MS = 2_000;
const RETRIES_MAX = 5; // At one server.

const sizeText = bytes => (bytes < 1e6 ? `${Math.ceil(bytes / 1e3)} KB` : `${(bytes / 1e6).toFixed(1)} MB`);

// ---- in a message

/** @param {{ message: Message }} props */
export function Attachments({ message: { key, files, status } }) {
  const isShown = file => isPicture(file.type);
  const pictures = files.filter(isShown);
  const isSent = status === 'sent';
  return html`
    ${pictures.length > 0 && html`<div class="pictures ${pictures.length > 1 ? 'several' : ''}">
      ${pictures.map(file => html`<${Picture} key=${file.file} file=${file} isSent=${isSent} isAlone=${pictures.length === 1} />`)}</div>`}
    ${files.filter(file => !isShown(file)).map(file => html`<${FileCard} key=${file.file} file=${file} isSent=${isSent} />`)}
    ${status === 'sending' && html`<${Progress} id=${key} />`}`;
}

/** The address of a file at the server in use, once it is known. A change of `attempt` asks again. */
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

/** An address of the page's own for a blob, as long as the component lives. */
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
 * A picture that is loaded stays when the server changes. One that fails is tried again.
 *
 * @param {{ file: FileInfo, id: string, isSent: boolean }} props
 */
function Image({ file, id, isSent }) {
  const [loaded, setLoaded] = useState(null);
  const [failures, setFailures] = useState(0);
  const local = useBlobAddress(() => (isSent ? null : client.unsentFile(id)), id);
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
 * Has its size before it is loaded, so that nothing moves.
 *
 * @param {{ file: FileInfo, isSent: boolean, isAlone: boolean }} props
 */
function Picture({ file, isSent, isAlone }) {
  const [width, height] = file.width && file.height ? [file.width, file.height] : [BOX.width, BOX.height];
  const scale = Math.min(1, BOX.width / width, BOX.height / height);
  const [shownWidth, shownHeight] = [width, height].map(side => Math.max(BOX.sideMin, Math.round(side * scale)));
  const enlarge = () =>
    openDialog(
      file.name,
      html`
    <div class="enlarged"><${Image} file=${file} id=${file.file} isSent=${isSent} /></div>
    <${FileCard} file=${file} isSent=${isSent} />`,
      { wide: true },
    );
  return html`
    <button type="button" class="picture" title=${file.name} onClick=${enlarge}
      style=${isAlone ? { width: `${shownWidth}px`, aspectRatio: `${shownWidth} / ${shownHeight}` } : null}>
      <${Image} file=${file} id=${file.preview ?? file.file} isSent=${isSent} /></button>`;
}

/** @param {{ file: FileInfo, isSent: boolean }} props */
function FileCard({ file, isSent }) {
  return html`
    <a class="file" href=${useAddress(file, file.file, isSent)} target="_blank" rel="noreferrer">
      <${Icon} name="file" /><bdi>${file.name}</bdi> <small>${sizeText(file.size)}</small></a>`;
}

/** Says what an unsent message with files waits for. */
function Progress({ id }) {
  const upload = useChat(state => state.uploads[id]);
  const isConnected = useChat(state => state.connection.status === 'connected');
  const { held = 1, size = 1, copies = 0, needed = 0 } = upload ?? {};
  const why = !isConnected
    ? 'Waiting for a connection'
    : held < size
      ? `Uploading, ${Math.floor((100 * held) / size)} %`
      : copies < needed
        ? `Waiting for copies: on ${copies} of the ${needed} servers needed`
        : 'Sending';
  return html`
    <p class="upload"><progress max=${size} value=${held} aria-label="Upload" /> ${why}
      <button type="button" class="link-button" onClick=${() => client.discard(id)}>Cancel</button></p>`;
}

// ---- before they are sent

const hasFiles = event => event.dataTransfer?.types.includes('Files');

// Otherwise the browser leaves the chat to show a file that was dropped.
for (const type of ['dragover', 'drop']) addEventListener(type, event => hasFiles(event) && event.preventDefault());

const attachedTo = new Map(); // By account and conversation: files wait with the draft while another conversation is open.

/** What the user has pasted, dropped or chosen. `take()` resolves with what is to be sent, and empties the list. */
export function useAttached(name, box) {
  const place = `${client.state.me} ${name}`;
  const [items, setItems] = useState(attachedTo.get(place) ?? []); // { file, ready: a promise, prepared: its value }
  const [wantsOriginals, setWantsOriginals] = useState(false);
  const latest = () => attachedTo.get(place) ?? [];
  const last = useRef(Promise.resolve(null));
  const change = next => setItems(attachedTo.set(place, next).get(place));
  const remove = file => change(latest().filter(item => item.file !== file));
  const addOne = (file, refusals) => {
    // One after the other: a decoded photo takes 50 MB.
    const ready = last.current
      .then(() => prepare(file))
      .then(prepared => {
        if (prepared.blob.size === 0) throw new RangeError(`${file.name} is empty, or is a folder.`);
        if (prepared.blob.size > BYTES_MAX) throw new RangeError(`${file.name} is larger than 10 MB.`);
        change(latest().map(item => (item.file === file ? { ...item, prepared } : item)));
        return prepared;
      })
      .catch(error => {
        refusals.push(error instanceof RangeError ? error.message : `${file.name} cannot be read.`);
        toast(refusals.join(' '));
        remove(file);
        return null;
      });
    last.current = ready;
    change([...latest(), { file, ready }]);
  };
  const add = files => {
    const room = FILES_MAX - latest().length;
    if (client.state.isGuest) return toast('Guests cannot send files. Choose a password in the settings first.');
    if (files.length > room) toast(`A message can have ${FILES_MAX} files at most.`);
    const refusals = [];
    [...files].slice(0, room).forEach(file => addOne(file, refusals));
    box.current.focus();
  };
  useEffect(() => {
    // Of two message boxes, a thread's takes what lands in its panel, and everything while the other is hidden.
    const isMine = ({ target }) => {
      const isForThread =
        target.closest?.('.thread') || (document.querySelector('.thread') && hidesConversation('thread'));
      return Boolean(isForThread) === Boolean(box.current.closest('.thread'));
    };
    const onDrop = event =>
      isMine(event) && hasFiles(event) && !document.querySelector('dialog[open]') && add(event.dataTransfer.files);
    // Office programs copy a picture of the text along with it.
    const onPaste = event => {
      const { files, types } = event.clipboardData;
      if (!isMine(event) || files.length === 0 || (types.includes('text/plain') && types.includes('text/html'))) return;
      event.preventDefault();
      add(files);
    };
    addEventListener('drop', onDrop);
    addEventListener('paste', onPaste);
    return () => {
      removeEventListener('drop', onDrop);
      removeEventListener('paste', onPaste);
    };
  }, []);
  const take = async () => {
    const taken = latest();
    change([]);
    setWantsOriginals(false);
    const all = (await Promise.all(taken.map(item => item.ready))).filter(Boolean);
    return all.map(one => (wantsOriginals && hasOriginal(one) ? one.original : one));
  };
  return { items, add, remove, take, wantsOriginals, setWantsOriginals };
}

const hasOriginal = prepared => prepared?.original?.blob.size <= BYTES_MAX;

/** @param {{ attached: ReturnType<typeof useAttached> }} props */
export function Tray({ attached: { items, remove, wantsOriginals, setWantsOriginals } }) {
  if (items.length === 0) return null;
  return html`
    <div class="tray">
      <ul aria-label="Attached files">
        ${items.map(({ file, prepared }) => html`
          <li key=${file}>
            ${prepared?.width ? html`<${Thumbnail} blob=${prepared.preview ?? prepared.blob} />` : html`<${Icon} name="file" />`}
            <span><bdi>${file.name}</bdi><small>${prepared ? sizeText((wantsOriginals && hasOriginal(prepared) ? file : prepared.blob).size)
              : 'Preparing…'}</small></span>
            <${IconButton} icon="close" label="Remove ${file.name}" size=${14} onClick=${() => remove(file)} /></li>`)}
      </ul>
      ${items.filter(item => item.prepared?.isUnchanged).map(({ file }) => html`
        <p key=${file}>This browser cannot convert ${file.name}. It is sent as it is, and may reveal where it was taken.</p>`)}
      ${items.some(item => hasOriginal(item.prepared)) && html`
        <label><input type="checkbox" checked=${wantsOriginals} onChange=${event => setWantsOriginals(event.target.checked)} />
          Send originals, which may reveal where they were taken</label>`}
    </div>`;
}

function Thumbnail({ blob }) {
  const address = useBlobAddress(() => blob, blob);
  return address && html`<img src=${address} alt="" />`;
}

/** On a phone it offers the camera, too. */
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
          { label: 'Take a photo', icon: 'camera', run: () => camera.current.click() },
          { label: 'Choose pictures or files', icon: 'file', run: () => chooser.current.click() },
        ]);
  return html`
    <${IconButton} icon="clip" label="Attach" onClick=${open} />
    <input ref=${chooser} type="file" multiple hidden onChange=${onChange} />
    <input ref=${camera} type="file" accept="image/*" capture="environment" hidden onChange=${onChange} />`;
}
