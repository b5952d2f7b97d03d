// Resolves /lib imports without a server. Preact is replaced by a stub, so that tests can inspect the html`…`
// templates.

export function resolve(specifier, context, next) {
  // WebClientScriptsTest unpacks the Markdown parser.
  if (specifier === '/lib/marked.js') return next(`file://${process.env.PAGE_PARSER}`, context);
  return next(specifier === '/lib/preact.js' ? new URL('./library.js', import.meta.url).href : specifier, context);
}
