// Scrolls to content that appears below the visible part of a page, panel or dialog.

/**
 * A `ref` that scrolls its element into view, and keeps it there while it or the content above it grows, until the user
 * acts. If the element does not fit, its end is shown.
 *
 * @param {Element | null} element
 */
export function keepInView(element) {
  if (!element) return;
  const ended = new AbortController();
  const sizes = new ResizeObserver(() => {
    if (!element.isConnected) return ended.abort();
    element.scrollIntoView({ block: 'nearest' });
    element.lastElementChild?.scrollIntoView({ block: 'nearest' });
  });
  ended.signal.addEventListener('abort', () => sizes.disconnect());
  for (const type of ['pointerdown', 'wheel', 'keydown'])
    addEventListener(type, () => ended.abort(), { capture: true, passive: true, signal: ended.signal });
  /** @type {Element | null} */
  let above = element;
  for (; above; above = above.previousElementSibling ?? above.parentElement) sizes.observe(above);
}
