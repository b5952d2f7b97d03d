import assert from 'node:assert/strict';
import test from 'node:test';
import { scaledSize, withoutMetadata } from '../../main/resources/holdfast/web/core/images.js';

const segment = (marker, hex) => `ff${marker}${(hex.length / 2 + 2).toString(16).padStart(4, '0')}${hex}`;
const strip = hex => {
  const parts = withoutMetadata(new Uint8Array(Buffer.from(hex, 'hex')));
  return parts && Buffer.concat(parts).toString('hex');
};

test('without a canvas a JPEG loses its metadata and trailing data, but keeps its orientation', () => {
  const secret = Buffer.from('GPS 52.5 N').toString('hex');
  const littleEndianExif = segment('e1', `45786966000049492a00080000000100120103000100000006000000${secret}`);
  const image = segment('db', '0102') + segment('da', '03') + '11ff0022ffd033' + segment('c4', 'ffd9') + segment('da', '04') + '44ffd9';
  const clean = strip(`ffd8${littleEndianExif}${segment('e1', secret)}${segment('fe', secret)}${image}ffd8${secret}`);
  assert.equal(clean, `ffd8${segment('e1', '4578696600004d4d002a00000008000101120003000000010006000000000000')}${image}`);
  assert.equal(strip(clean), clean);
  assert.equal(strip(`ffd8${littleEndianExif}`), null);
  assert.equal(strip('89504e47'), null);
});

test('a photo is scaled by its longer side, and a scrolling screenshot keeps its width', () => {
  assert.deepEqual(scaledSize({ width: 4096, height: 3072 }), [2048, 1536]);
  assert.deepEqual(scaledSize({ width: 1080, height: 9000 }), [1080, 9000]);
  assert.deepEqual(scaledSize({ width: 1000, height: 32_766 }), [500, 16_383]);
});
