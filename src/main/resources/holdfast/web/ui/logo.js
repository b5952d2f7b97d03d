import { html } from '/lib/preact.js';

export const Logo = ({
  size,
}) => html`
  <svg class="logo" viewBox="0 0 64 64" width=${size} height=${size} aria-hidden="true">
    <rect width="64" height="64" rx="15" />
    <path d="M20 15v34M44 15v34M20 34c8-7 16 5 24-3" />
  </svg>`;
