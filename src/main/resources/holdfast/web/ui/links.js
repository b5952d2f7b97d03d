// Links that leave this tab. They start with `web.url` if it is set, because that address outlives any one server.

import { client } from './client.js';

export const linkOrigin = () => client.state.connection.webUrl ?? location.origin;
export const linkTo = address => `${linkOrigin()}/${address}`;
export const joinLink = code => linkTo(`#/join/${code}`);
export const ticketLink = ticket => linkTo(`#/ticket/${ticket}`);

/** Returns whether links have a loopback address, which other devices cannot use. */
export const isLocalOnly = () => /^(localhost|.*\.localhost|127\..*|\[::1\])$/.test(new URL(linkOrigin()).hostname);
