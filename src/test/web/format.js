// Checks or fixes the formatting of the web client's scripts with Prettier. Run as `node format.js DIRECTORY
// check|write`, where the directory is Prettier's npm package.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';

const [directory, mode] = process.argv.slice(2);
const [prettier, { parsers }, estree] = await Promise.all(
  ['standalone.mjs', 'plugins/babel.mjs', 'plugins/estree.mjs'].map(name => import(resolve(directory, name))),
);

// Templates (html`…`) stay as they are written: htm drops white space around a line break, so wrapping them would
// change the page.
function ignoreTemplates(node) {
  if (node?.type === 'TaggedTemplateExpression') node.prettierIgnore = true;
  else if (node instanceof Object) Object.values(node).forEach(ignoreTemplates);
  return node;
}

const babel = { ...parsers.babel, parse: (...given) => ignoreTemplates(parsers.babel.parse(...given)) };
const options = {
  parser: 'babel',
  plugins: [{ parsers: { babel } }, estree],
  printWidth: 120,
  singleQuote: true,
  arrowParens: 'avoid',
};

const root = join(import.meta.dirname, '../../main/resources/holdfast');
for (const name of readdirSync(root, { recursive: true }).filter(name => name.endsWith('.js'))) {
  const text = readFileSync(join(root, name), 'utf8');
  const formatted = await prettier.format(text, options);
  if (formatted === text) continue;
  if (mode === 'write') {
    writeFileSync(join(root, name), formatted);
  } else {
    console.log(`not formatted: ${name}; run mvn test -Pall -Dtest=WebClientScriptsTest -Dformat.mode=write`);
    process.exitCode = 1;
  }
}
