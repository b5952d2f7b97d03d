import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import test from 'node:test';

const ROOT = join(import.meta.dirname, '../../main/resources/holdfast/web');

// Matches the relative path in a static import, a dynamic import, a re-export or a JSDoc type import.
const IMPORT = /\b(?:from |import[ (])['`](\.[^'`$]+\.js)['`$]/g;

function importsOf(module) {
  const source = readFileSync(join(ROOT, module), 'utf8');
  return [...source.matchAll(IMPORT)].map(([, path]) => join(dirname(module), path));
}

test('the modules of the web client have no import cycle', () => {
  const acyclic = new Set();
  const visit = (module, importers) => {
    if (acyclic.has(module)) return;
    const path = [...importers, module];
    assert.ok(!importers.includes(module), `import cycle: ${path.slice(path.indexOf(module)).join(' -> ')}`);
    importsOf(module).forEach(imported => visit(imported, path));
    acyclic.add(module);
  };
  const modules = readdirSync(ROOT, { recursive: true }).filter(name => name.endsWith('.js') && !name.startsWith('lib/'));
  modules.forEach(module => visit(module, []));
  assert.ok(importsOf('ui/app.js').includes('ui/chat.js'), 'the pattern finds dynamic imports');
});
