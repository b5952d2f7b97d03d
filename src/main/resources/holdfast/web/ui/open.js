// Opens the dialogs.

import { html } from '/lib/preact.js';
import { Settings } from './deferred.js';
import { openDialog } from './layers.js';
import { People } from './people.js';
import { Rooms } from './rooms.js';
import { Switcher } from './switcher.js';

export const openSwitcher = () => openDialog('Go to', html`<${Switcher} />`);
export const openRooms = () => openDialog('Join a room', html`<${Rooms} />`);
export const openPeople = () => openDialog('Write to somebody', html`<${People} />`);
export const openSettings = () => openDialog('Settings', html`<${Settings} />`);
