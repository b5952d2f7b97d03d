// QR codes (ISO/IEC 18004) of short texts: byte mode, error correction level M, versions 1 to 20.

const VERSION_MAX = 20;

// By version, for level M: error correction codewords in each block, and the number of blocks.
const CHECK_WORDS = [0, 10, 16, 26, 18, 24, 16, 18, 22, 22, 26, 30, 22, 22, 24, 24, 28, 28, 26, 26, 26];
const BLOCKS = [0, 1, 1, 1, 2, 2, 4, 4, 4, 5, 5, 5, 8, 9, 9, 10, 10, 11, 13, 14, 16];

// The eight masks; a module is inverted where its mask is 0.
const MASKS = [
  (x, y) => (x + y) % 2,
  (x, y) => y % 2,
  x => x % 3,
  (x, y) => (x + y) % 3,
  (x, y) => (Math.floor(x / 3) + Math.floor(y / 2)) % 2,
  (x, y) => ((x * y) % 2) + ((x * y) % 3),
  (x, y) => (((x * y) % 2) + ((x * y) % 3)) % 2,
  (x, y) => (((x + y) % 2) + ((x * y) % 3)) % 2,
];

/** Returns the rows of the code, each an array of modules: true is dark. Throws a RangeError if the text is too long. */
export function qrCode(text) {
  const data = new TextEncoder().encode(text);
  const version = versionFor(data.length);
  const words = withCheckWords(dataWords(data, version), version);
  const candidates = MASKS.map((_, mask) => draw(version, words, mask));
  return candidates.reduce((best, next) => (penalty(next) < penalty(best) ? next : best));
}

// ---- data

const sizeOf = version => 17 + 4 * version;

/** The codewords that fit in: all modules without the patterns. */
function capacity(version) {
  const alignments = alignmentPlaces(version).length;
  let modules = (16 * version + 128) * version + 64;
  if (version >= 2) modules -= (25 * alignments - 10) * alignments - 55;
  if (version >= 7) modules -= 36;
  return Math.floor(modules / 8);
}

const dataCapacity = version => capacity(version) - CHECK_WORDS[version] * BLOCKS[version];
const lengthBits = version => (version < 10 ? 8 : 16);

function versionFor(bytes) {
  for (let version = 1; version <= VERSION_MAX; version++) {
    if (4 + lengthBits(version) + 8 * bytes <= 8 * dataCapacity(version)) return version;
  }
  throw new RangeError(`${bytes} bytes are too many for a QR code of version ${VERSION_MAX}`);
}

function dataWords(data, version) {
  const bits = [];
  const add = (value, count) => {
    for (let bit = count - 1; bit >= 0; bit--) bits.push((value >>> bit) & 1);
  };
  add(0b0100, 4); // Byte mode.
  add(data.length, lengthBits(version));
  data.forEach(byte => add(byte, 8));
  const wanted = 8 * dataCapacity(version);
  add(0, Math.min(4, wanted - bits.length));
  add(0, (8 - (bits.length % 8)) % 8);
  for (let filler = 0xec; bits.length < wanted; filler ^= 0xec ^ 0x11) add(filler, 8);
  return Array.from({ length: wanted / 8 }, (_, word) => parseInt(bits.slice(8 * word, 8 * word + 8).join(''), 2));
}

/** Splits the data into blocks, adds the check words of each, and interleaves them. */
function withCheckWords(data, version) {
  const count = BLOCKS[version];
  const short = Math.floor(data.length / count);
  const shortBlocks = count - (data.length % count);
  const divisor = generator(CHECK_WORDS[version]);
  const blocks = [];
  for (let from = 0; blocks.length < count;) {
    const block = data.slice(from, from + short + (blocks.length < shortBlocks ? 0 : 1));
    from += block.length;
    blocks.push(block);
  }
  const checks = blocks.map(block => remainder(block, divisor));
  const interleave = parts =>
    Array.from({ length: Math.max(...parts.map(part => part.length)) }, (_, at) =>
      parts.filter(part => at < part.length).map(part => part[at]),
    ).flat();
  return [...interleave(blocks), ...interleave(checks)];
}

// ---- Reed-Solomon over GF(256) with the polynomial 0x11d

function multiply(a, b) {
  let product = 0;
  for (let bit = 7; bit >= 0; bit--) {
    product = (product << 1) ^ ((product >>> 7) * 0x11d);
    if ((b >>> bit) & 1) product ^= a;
  }
  return product;
}

/** (x - 1)(x - 2)(x - 4)…, without the leading 1. */
function generator(degree) {
  const result = [...Array(degree - 1).fill(0), 1];
  for (let time = 0, root = 1; time < degree; time++, root = multiply(root, 2)) {
    for (let at = 0; at < degree; at++) result[at] = multiply(result[at], root) ^ (result[at + 1] ?? 0);
  }
  return result;
}

function remainder(data, divisor) {
  const result = divisor.map(() => 0);
  for (const word of data) {
    const factor = word ^ result.shift();
    result.push(0);
    divisor.forEach((coefficient, at) => (result[at] ^= multiply(coefficient, factor)));
  }
  return result;
}

// ---- drawing

function alignmentPlaces(version) {
  if (version === 1) return [];
  const count = Math.floor(version / 7) + 2;
  const step = Math.ceil((version * 4 + 4) / (count * 2 - 2)) * 2;
  const places = Array.from({ length: count - 1 }, (_, at) => sizeOf(version) - 7 - at * step);
  return [...places, 6].reverse();
}

function draw(version, words, mask) {
  const size = sizeOf(version);
  const rows = Array.from({ length: size }, () => Array(size).fill(null)); // null: free for data.
  const set = (x, y, dark) => {
    if (x >= 0 && y >= 0 && x < size && y < size) rows[y][x] = Boolean(dark);
  };
  drawPatterns(version, size, set);
  drawFormat(mask, size, set);
  drawData(rows, words, MASKS[mask]);
  return rows;
}

function drawPatterns(version, size, set) {
  for (let at = 0; at < size; at++) {
    set(6, at, at % 2 === 0);
    set(at, 6, at % 2 === 0);
  }
  const square = (x, y, radius, isDark) => {
    for (let dy = -radius; dy <= radius; dy++) {
      for (let dx = -radius; dx <= radius; dx++) set(x + dx, y + dy, isDark(Math.max(Math.abs(dx), Math.abs(dy))));
    }
  };
  for (const [x, y] of [
    [3, 3],
    [size - 4, 3],
    [3, size - 4],
  ])
    square(x, y, 4, ring => ring !== 2 && ring !== 4);
  const places = alignmentPlaces(version);
  const last = places.length - 1;
  places.forEach((x, column) =>
    places.forEach((y, row) => {
      const isInCorner = (column === 0 && (row === 0 || row === last)) || (column === last && row === 0);
      if (!isInCorner) square(x, y, 2, ring => ring !== 1);
    }),
  );
  if (version < 7) return;
  const bits = (version << 12) | checkBits(version, 12, 0x1f25);
  for (let bit = 0; bit < 18; bit++) {
    const far = size - 11 + (bit % 3);
    const near = Math.floor(bit / 3);
    set(far, near, (bits >>> bit) & 1);
    set(near, far, (bits >>> bit) & 1);
  }
}

/** The remainder of `value`, followed by `count` zeros, divided by a polynomial of that degree. */
function checkBits(value, count, polynomial) {
  let rest = value;
  for (let time = 0; time < count; time++) rest = (rest << 1) ^ ((rest >>> (count - 1)) * polynomial);
  return rest;
}

/** Level M, whose bits are 00, and the mask, twice. */
function drawFormat(mask, size, set) {
  const bits = ((mask << 10) | checkBits(mask, 10, 0x537)) ^ 0x5412;
  for (let bit = 0; bit < 15; bit++) {
    const dark = (bits >>> bit) & 1;
    const first = bit < 6 ? [8, bit] : bit < 8 ? [8, bit + 1] : bit === 8 ? [7, 8] : [14 - bit, 8];
    set(...first, dark);
    set(...(bit < 8 ? [size - 1 - bit, 8] : [8, size - 15 + bit]), dark);
  }
  set(8, size - 8, true);
}

/** Two columns at a time from the right, up and down in turn; column 6 is a pattern. */
function drawData(rows, words, mask) {
  const size = rows.length;
  let bit = 0;
  for (let right = size - 1, up = true; right >= 1; right -= right === 8 ? 3 : 2, up = !up) {
    for (let step = 0; step < size; step++) {
      const y = up ? size - 1 - step : step;
      for (const x of [right, right - 1]) {
        if (rows[y][x] !== null) continue;
        const dark = (words[bit >>> 3] >>> (7 - (bit & 7))) & 1; // What is left over is 0.
        rows[y][x] = Boolean(dark) !== (mask(x, y) === 0);
        bit++;
      }
    }
  }
}

/** How hard a code is to read: long runs, squares, what looks like a finder pattern, more dark than light. */
function penalty(rows) {
  const size = rows.length;
  let sum = 0;
  const columns = rows.map((_, x) => rows.map(row => row[x]));
  for (const line of [...rows, ...columns]) {
    const text = line.map(Number).join('');
    for (const [run] of text.matchAll(/0{5,}|1{5,}/g)) sum += run.length - 2;
    sum += 40 * [...text.matchAll(/(?=10111010000|00001011101)/g)].length;
  }
  for (let y = 1; y < size; y++) {
    for (let x = 1; x < size; x++) {
      const dark = rows[y][x];
      if (dark === rows[y - 1][x] && dark === rows[y][x - 1] && dark === rows[y - 1][x - 1]) sum += 3;
    }
  }
  const darkShare = rows.flat().filter(Boolean).length / size ** 2;
  return sum + 10 * Math.floor(Math.abs(darkShare - 0.5) * 20);
}
