import assert from 'node:assert/strict';
import test from 'node:test';
import {
  hasVideoLocation,
  imageTypeOf,
  strippedGif,
  strippedPng,
  strippedWebp,
} from '../../main/resources/holdfast/web/core/metadata.js';
import { randomFrom } from './fakes/random.js';

const PLACE = 'GPSLatitude 52.5';

const bytesOf = text => new Uint8Array(Buffer.from(text, 'latin1'));
const strip = (stripper, text) => {
  const parts = stripper(bytesOf(text));
  return parts && Buffer.concat(parts).toString('latin1');
};
const bigEndian = number => String.fromCharCode(0, 0, number >> 8, number & 0xff);
const littleEndian = number => [...bigEndian(number)].reverse().join('');

const png = (...chunks) =>
  '\x89PNG\r\n\x1a\n' + chunks.map(([type, data = '']) => `${bigEndian(data.length)}${type}${data}CRC!`).join('');
const webp = (...chunks) => {
  const body = chunks.map(([type, data]) => type + littleEndian(data.length) + data + '\0'.repeat(data.length % 2));
  return `RIFF${littleEndian(4 + body.join('').length)}WEBP${body.join('')}`;
};
const block = data => `${String.fromCharCode(data.length)}${data}`;
const gif = (...parts) => `GIF89a\x01\0\x01\0\x80\0\0palett${parts.join('')};`;
const box = (type, data) => bigEndian(8 + data.length) + type + data;

const LOOP = `!\xff${block('NETSCAPE2.0')}${block('\x01\0\0')}\0`;
const FRAME = `!\xf9${block('wait')}\0,\0\0\0\0\x01\0\x01\0\0\x02${block(';!')}\0`;

// Each stripper with a file that has a location, and the same file without it.
const SAMPLES = [
  [
    strippedPng,
    png(['IHDR', 'size'], ['eXIf', PLACE], ['acTL', 'two'], ['IDAT', 'x'], ['iTXt', PLACE], ['IEND']) + PLACE,
    png(['IHDR', 'size'], ['acTL', 'two'], ['IDAT', 'x'], ['IEND']),
  ],
  [
    strippedWebp,
    webp(['VP8X', '\x0e.'], ['ANIM', 'odd'], ['ANMF', 'x'], ['EXIF', PLACE], ['XMP ', PLACE]) + PLACE,
    webp(['VP8X', '\x02.'], ['ANIM', 'odd'], ['ANMF', 'x']),
  ],
  [
    strippedGif,
    gif(LOOP, `!\xfe${block(PLACE)}\0`, FRAME, `!\xff${block('XMP DataXMP')}${block(PLACE)}\0`, FRAME) + PLACE,
    gif(LOOP, FRAME, FRAME),
  ],
];

for (const [stripper, located, clean] of SAMPLES) {
  test(`${stripper.name} keeps the animation, and drops metadata and trailing data`, () => {
    assert.equal(strip(stripper, located), clean);
    assert.equal(strip(stripper, clean), clean);
  });

  test(`${stripper.name} ends without an exception or growth on truncated and corrupt files`, () => {
    const random = randomFrom(1);
    for (let round = 0; round < 2_000; round++) {
      const bytes = bytesOf(located).slice(0, round % 2 ? undefined : random(located.length));
      bytes[random(located.length)] = random(256);
      assert.ok(Buffer.concat(stripper(bytes) ?? []).length <= bytes.length + 1);
    }
  });
}

test('an image is recognized by its first bytes', () => {
  const heads = ['\xff\xd8\xff\xe1', png(), gif(), webp(), box('ftyp', 'heic'), 'II*\0', box('ftyp', 'mp42'), 'GIF is'];
  assert.deepEqual(
    heads.map(head => imageTypeOf(head)?.slice('image/'.length)),
    ['jpeg', 'png', 'gif', 'webp', 'heif', 'tiff', undefined, undefined],
  );
});

test('a video has a location only if its header names one', async () => {
  const has = (...boxes) => hasVideoLocation(new Blob([bytesOf(box('ftyp', 'mp42isom') + boxes.join(''))]));
  assert.equal(await has(box('mdat', 'some frames'), box('moov', box('\xa9xyz', '+52.5+013.4/'))), true);
  assert.equal(await has(box('mdat', '\xa9xyz by chance'), box('moov', box('mvhd', 'a duration'))), false);
  assert.equal(await hasVideoLocation(new Blob([`A text about ${PLACE}`])), false);
});
