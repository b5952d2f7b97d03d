// Recognizes images by their content, and removes metadata from PNG, WebP and GIF files without decoding them.

/** @typedef {Uint8Array<ArrayBuffer>} Bytes */

/** @type {[string, RegExp][]} Media types of the image formats that can hold a location, and how their files begin. */
const SIGNATURES = [
  ['image/jpeg', /^\xff\xd8\xff/],
  ['image/png', /^\x89PNG/],
  ['image/gif', /^GIF8[79]a/],
  ['image/webp', /^RIFF.{4}WEBP/s],
  ['image/heif', /^.{4}ftyp(hei|hev|mif|msf|avi[fs]|crx)/s],
  // Most raw formats of cameras are variants of TIFF.
  ['image/tiff', /^(II[*+U]\0|MM\0[*+]|IIR[OS]|FUJIFILMCCD)/],
  ['image/jxl', /^\0{3}.JXL /s],
];

const PNG_CHUNKS = new Set('IHDR PLTE IDAT IEND tRNS gAMA cHRM sRGB iCCP cICP sBIT pHYs acTL fcTL fdAT'.split(' '));
const WEBP_CHUNKS = new Set(['VP8X', 'VP8 ', 'VP8L', 'ALPH', 'ANIM', 'ANMF', 'ICCP']);
const WEBP_METADATA_FLAGS = 0b1100;
const GIF = { extension: 0x21, image: 0x2c, trailer: 0x3b, control: 0xf9, loop: 'NETSCAPE2.0' };

// The boxes and keys in which MP4 and QuickTime files store a location.
const VIDEO_LOCATION = /\xa9xyz|loci|quicktime\.location|GPSLatitude/;
const VIDEO_BOXES_MAX = 64;
const VIDEO_HEADER_BYTES_MAX = 16 << 20;

/** @param {Bytes} bytes @param {number} at @param {number} length */
const textAt = (bytes, at, length) => String.fromCharCode(...bytes.subarray(at, at + length));

/** @param {Bytes} bytes */
const viewOf = bytes => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/**
 * Returns the media type of an image, or undefined for other content.
 *
 * @param {string} head the first bytes of a file, one per character
 */
export const imageTypeOf = head => SIGNATURES.find(([, signature]) => signature.test(head))?.[0];

/**
 * Returns the parts of a PNG that make up its image or animation, or null if it is malformed.
 *
 * @param {Bytes} bytes
 */
export function strippedPng(bytes) {
  const parts = [bytes.subarray(0, 8)];
  for (let at = 8; at + 12 <= bytes.length;) {
    const type = textAt(bytes, at + 4, 4);
    const end = at + 12 + viewOf(bytes).getUint32(at);
    if (PNG_CHUNKS.has(type)) parts.push(bytes.subarray(at, type === 'IEND' ? at + 12 : end));
    if (type === 'IEND') return parts;
    at = end;
  }
  return null;
}

/**
 * Returns the parts of a WebP file that make up its image or animation, or null if it is malformed.
 *
 * @param {Bytes} bytes
 */
export function strippedWebp(bytes) {
  const header = bytes.slice(0, 12);
  if (header.length < 12) return null;
  const size = 8 + viewOf(header).getUint32(4, true);
  if (size > bytes.length) return null;
  const chunks = [];
  for (let at = 12; at + 8 <= size;) {
    const type = textAt(bytes, at, 4);
    const length = viewOf(bytes).getUint32(at + 4, true);
    if (at + 8 + length > size) return null;
    const chunk = bytes.slice(at, (at += 8 + length + (length % 2)));
    if (type === 'VP8X') chunk[8] &= ~WEBP_METADATA_FLAGS;
    if (WEBP_CHUNKS.has(type)) chunks.push(chunk);
  }
  const kept = chunks.reduce((sum, chunk) => sum + chunk.length, 4);
  viewOf(header).setUint32(4, kept, true);
  return [header, ...chunks];
}

/**
 * Returns the parts of a GIF that make up its image or animation, or null if it is malformed.
 *
 * @param {Bytes} bytes
 */
export function strippedGif(bytes) {
  /** @param {number} flags */
  const paletteBytes = flags => (flags & 0x80 ? 3 << ((flags & 7) + 1) : 0);
  let at = 13 + paletteBytes(bytes[10]);
  const parts = [bytes.subarray(0, at)];
  while (at < bytes.length && bytes[at] !== GIF.trailer) {
    const isImage = bytes[at] === GIF.image;
    if (!isImage && bytes[at] !== GIF.extension) return null;
    let end = at + (isImage ? 11 + paletteBytes(bytes[at + 9]) : 2);
    while (bytes[end]) end += 1 + bytes[end];
    if (isImage || bytes[at + 1] === GIF.control || textAt(bytes, at + 3, GIF.loop.length) === GIF.loop)
      parts.push(bytes.subarray(at, end + 1));
    at = end + 1;
  }
  return [...parts, Uint8Array.of(GIF.trailer)];
}

/**
 * Resolves to whether an MP4 or QuickTime file names a location in its header, which may follow the media.
 *
 * @param {Blob} file
 */
export async function hasVideoLocation(file) {
  for (let at = 0, boxes = 0; boxes < VIDEO_BOXES_MAX; boxes++) {
    const box = new Uint8Array(await file.slice(at, at + 16).arrayBuffer());
    const type = textAt(box, 4, 4);
    if (box.length < 16 || (at === 0 && !['ftyp', 'moov', 'wide', 'mdat'].includes(type))) break;
    const short = viewOf(box).getUint32(0);
    const size = short === 1 ? Number(viewOf(box).getBigUint64(8)) : short || file.size - at;
    if (['moov', 'meta', 'uuid'].includes(type)) {
      const header = await file.slice(at, at + Math.min(size, VIDEO_HEADER_BYTES_MAX)).arrayBuffer();
      if (VIDEO_LOCATION.test(new TextDecoder('latin1').decode(header))) return true;
    }
    at += size;
  }
  return false;
}
