// Returns a seeded generator of random integers below its argument.
export function randomFrom(seed) {
  let state = seed * 2654435761;
  return max => {
    state = (Math.imul(state ^ (state >>> 15), 2246822519) + 374761393) >>> 0;
    return (state >>> 8) % max;
  };
}
