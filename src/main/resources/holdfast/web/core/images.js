// Prepares images for sending: rotates them upright, scales them, and strips location metadata. Servers never decode
// images.

import { hasVideoLocation, imageTypeOf, strippedGif, strippedPng, strippedWebp } from './metadata.js';

// Size limits in pixels. `side` limits an image's longer side. For a very narrow image (a "strip", such as a scrolling
// screenshot), `strip` limits the shorter side instead.
const PHOTO = { side: 2048, strip: 1440 };
const SCREENSHOT = { side: 4096, strip: 2048 };
const PREVIEW = { side: 640, strip: 320 };
const STRIP_RATIO_MIN = 3;
const CANVAS = { side: 16_383, pixels: 16_000_000 }; // The limits of WebP and of Safari.
const PIXELS_MAX = 64_000_000; // Servers treat an image with more pixels as an ordinary file.
const SCREENSHOT_BYTES_MAX = 1 << 20; // Up to this size a PNG stays a PNG, which keeps text sharp.
const PREVIEW_FROM_BYTES = 150_000;
const PREVIEW_FROM_PIXELS = 2_500_000; // Larger images get a preview. A tenth of the pixel limit per message.
const HEAD_BYTES = 4096;
const QUALITY = 0.85;
const NAME_LENGTH_MAX = 128;
const EXTENSIONS = { 'image/png': 'png', 'image/jpeg': 'jpg', 'image/webp': 'webp', 'image/gif': 'gif' };

/** Returns whether servers serve this media type as an image. */
export const isImage = type => Object.hasOwn(EXTENSIONS, type);

/** Returns whether an image is so narrow that it becomes unreadable when scaled to fit a screen. */
export const isStrip = ({ width = 1, height = 1 }) =>
  Math.max(width, height) > STRIP_RATIO_MIN * Math.min(width, height);

/** Returns the width and height to which an image is scaled. */
export function scaledSize({ width, height }, { side, strip } = PHOTO) {
  const [short, long] = [Math.min(width, height), Math.max(width, height)];
  const wanted = isStrip({ width, height }) ? Math.max(side / long, strip / short) : side / long;
  const scale = Math.min(1, wanted, CANVAS.side / long, Math.sqrt(CANVAS.pixels / (width * height)));
  return [width, height].map(length => Math.max(1, Math.round(length * scale)));
}

/**
 * Resolves with the attachment to send for a file: { blob, name, preview, width, height }. If the file was converted,
 * the extra field `original` is an attachment for the unmodified file. The field `isUnchanged` is true for an image
 * whose metadata could not be removed, and for a video that names its location.
 *
 * @param {File} file
 */
export async function prepare(file) {
  const plain = { blob: file, name: safeName(file.name) };
  // The content decides, as on the servers. The browser derives file.type only from the name.
  const head = String.fromCharCode(...new Uint8Array(await file.slice(0, HEAD_BYTES).arrayBuffer()));
  const type = imageTypeOf(head);
  if (!type && (await hasVideoLocation(file))) return { ...plain, isUnchanged: true };
  if (!type && (!file.type.startsWith('image/') || file.type === 'image/svg+xml')) return plain;
  const bitmap = await createImageBitmap(file.slice(0, file.size, type ?? file.type)).catch(() => null);
  if (!bitmap) return stripped(plain, type);
  try {
    const whole = { ...plain, width: bitmap.width, height: bitmap.height };
    const isAnimated = /^GIF8|^\x89PNG.*acTL|^RIFF.*ANIM/s.test(head);
    if (isAnimated || !isCanvasFaithful()) return await stripped(whole, type);
    const screenshot = type === 'image/png' && (await encode(bitmap, SCREENSHOT, 'image/png'));
    const scaled =
      screenshot && screenshot.blob.size <= SCREENSHOT_BYTES_MAX ? screenshot : await compress(bitmap, PHOTO);
    const isLarge = scaled.blob.size > PREVIEW_FROM_BYTES || whole.width * whole.height > PREVIEW_FROM_PIXELS;
    const preview = isLarge ? (await compress(bitmap, PREVIEW)).blob : undefined;
    const name = safeName(`${file.name.replace(/\.\w+$/, '')}.${EXTENSIONS[scaled.blob.type]}`);
    const isShown = isImage(type) && whole.width * whole.height <= PIXELS_MAX;
    return { ...scaled, name, preview, original: isShown ? { ...whole, preview } : plain };
  } finally {
    bitmap.close();
  }
}

const STRIPPERS = {
  'image/jpeg': withoutMetadata,
  'image/png': strippedPng,
  'image/webp': strippedWebp,
  'image/gif': strippedGif,
};

// Removes the metadata from an image that is not encoded again.
async function stripped(original, type) {
  const parts = isImage(type) && STRIPPERS[type](new Uint8Array(await original.blob.arrayBuffer()));
  if (!parts) return { ...original, isUnchanged: true };
  const blob = new Blob(parts, { type });
  return { ...original, blob, original: blob.size === original.blob.size ? undefined : original };
}

const safeName = name =>
  [...name.replace(/[\p{Cc}\p{Cs}/\\\u202a-\u202e\u2066-\u2069]/gu, '_').replace(/[\p{Z}\p{Cf}]{2,}/gu, ' ')]
    .slice(-NAME_LENGTH_MAX)
    .join('')
    .trim() || 'file';

// Encodes an image as WebP, or as JPEG if the browser lacks a WebP encoder. The result's type has to be checked,
// because a browser without that encoder silently returns a PNG, which is ten times as large.
async function compress(bitmap, limits) {
  const webp = await encode(bitmap, limits, 'image/webp');
  return webp.blob.type === 'image/webp' ? webp : encode(bitmap, limits, 'image/jpeg');
}

async function encode(bitmap, limits, type) {
  const [width, height] = scaledSize(bitmap, limits);
  const context = contextOf(width, height);
  if (type === 'image/jpeg') {
    context.fillStyle = '#fff';
    context.fillRect(0, 0, width, height);
  }
  context.imageSmoothingQuality = 'high';
  context.drawImage(bitmap, 0, 0, width, height);
  /** @type {Blob} */
  const blob = await new Promise(resolve => context.canvas.toBlob(resolve, type, QUALITY));
  if (!blob) throw new Error('the browser cannot encode this image');
  return { blob, width, height };
}

const contextOf = (width, height) =>
  Object.assign(document.createElement('canvas'), { width, height }).getContext('2d');

// Returns whether a canvas returns the pixels that were drawn on it. Browsers that resist fingerprinting return noise
// instead. Small deviations are accepted, because some browsers change only the lowest bit, which is harmless.
function isCanvasFaithful() {
  const known = [12, 200, 77, 255, 240, 31, 150, 255];
  const context = contextOf(2, 1);
  context.putImageData(new ImageData(new Uint8ClampedArray(known), 2), 0, 0);
  return context.getImageData(0, 0, 2, 1).data.every((value, i) => Math.abs(value - known[i]) <= 2);
}

const [START, END, SCAN, EXIF, COMMENT] = [0xd8, 0xd9, 0xda, 0xe1, 0xfe];
const ORIENTATION = 0x112;
const NEEDED = new Set([0xe0, 0xe2, 0xee]); // Application segments that affect the colours: JFIF, ICC profile, Adobe.

/**
 * Strips a JPEG of trailing data and of all metadata except the orientation. Returns the remaining segments, or null if
 * the bytes are not a JPEG.
 *
 * @param {Uint8Array<ArrayBuffer>} bytes
 */
export function withoutMetadata(bytes) {
  if (bytes[0] !== 0xff || bytes[1] !== START) return null;
  const parts = [bytes.subarray(0, 2)];
  for (let at = 2; bytes[at] === 0xff;) {
    const marker = bytes[at + 1];
    if (marker === END) return [...parts, bytes.subarray(at, at + 2)];
    let end = at + 2 + (bytes[at + 2] << 8) + bytes[at + 3];
    if (marker === SCAN) while (end < bytes.length && !isMarker(bytes, end)) end++;
    const segment = bytes.subarray(at, end);
    const orientation = marker === EXIF && orientationIn(segment);
    if (orientation) parts.push(exifWith(orientation));
    else if (NEEDED.has(marker) || (marker >> 4 !== 0xe && marker !== COMMENT)) parts.push(segment);
    at = end;
  }
  return null;
}

// Within a scan, ff 00 is a data byte and ff d0 to ff d7 are restart markers.
const isMarker = (bytes, at) =>
  bytes[at] === 0xff && ![0, 0xff].includes(bytes[at + 1]) && bytes[at + 1] >> 3 !== 0xd0 >> 3;

function orientationIn(segment) {
  if (String.fromCharCode(...segment.subarray(4, 8)) !== 'Exif') return 0;
  try {
    const tiff = new DataView(segment.slice(10).buffer);
    const isLittle = tiff.getUint8(0) === 0x49;
    const directory = tiff.getUint32(4, isLittle);
    for (let i = 0; i < tiff.getUint16(directory, isLittle); i++) {
      const entry = directory + 2 + 12 * i;
      if (tiff.getUint16(entry, isLittle) === ORIENTATION) return tiff.getUint16(entry + 8, isLittle);
    }
  } catch {
    // The segment is truncated.
  }
  return 0;
}

// Builds an Exif segment: "Exif", a big-endian TIFF header, and a directory whose only entry is the orientation.
const exifWith = orientation =>
  Uint8Array.of(
    0xff,
    EXIF,
    0,
    34,
    0x45,
    0x78,
    0x69,
    0x66,
    0,
    0,
    0x4d,
    0x4d,
    0,
    42,
    0,
    0,
    0,
    8,
    0,
    1,
    0x01,
    0x12,
    0,
    3,
    0,
    0,
    0,
    1,
    0,
    orientation,
    0,
    0,
    0,
    0,
    0,
    0,
  );
