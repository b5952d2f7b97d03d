// Finds the page's library where there is no server: the tests look at what html`…` is given.

export function resolve(specifier, context, next) {
  // PageScriptsTest unpacks the Markdown parser.
  if (specifier === '/lib/marked.js') return next(`file://${process.env.PAGE_PARSER}`, context);
  return next(specifier === '/lib/preact.js' ? new URL('./library.js', import.meta.url).href : specifier, context);
}
