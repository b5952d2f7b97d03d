// The theme is a per-device setting, so it is stored in the browser rather than in the account.

import { deviceStorage } from '../core/storage.js';

const KEY = 'theme';

/** Returns 'light' or 'dark', or 'system' to follow the device. */
export const theme = () => deviceStorage.get(KEY) ?? 'system';

export function setTheme(name) {
  deviceStorage.set(KEY, name === 'system' ? null : name);
  applyTheme();
}

export function applyTheme() {
  const name = theme();
  if (name === 'system') delete document.documentElement.dataset.theme;
  else document.documentElement.dataset.theme = name;
}
