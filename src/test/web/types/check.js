// Type-checks the web client with TypeScript, which finds undefined names, arguments, fields and component properties.
// Scripts must pass the `strict` check, unless .ci/unchecked-files.txt lists them.
//
// Run as `node check.js TYPESCRIPT DIRECTORY [SCRIPTS]`, where TYPESCRIPT is the npm package, and the directory contains
// htm.mjs, marked.d.ts and protocol.d.ts. With SCRIPTS, checks the scripts in that directory, as if they were served
// beside the web client.

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const { default: ts } = await import(resolve(process.argv[2], 'lib/typescript.js'));
const directory = resolve(process.argv[3]);
const { default: htm } = await import(join(directory, 'htm.mjs'));

const here = dirname(fileURLToPath(import.meta.url));
const holdfast = join(here, '../../../main/resources/holdfast');
// The demo serves its own files beside those of the web client.
const served = [join(holdfast, 'web'), join(holdfast, 'demo')];
const given = process.argv.slice(4).map(name => resolve(name));
const roots = [...served, ...given];
const LIBRARY = join(here, 'preact.d.ts');
const WORKER = join(roots[0], 'worker.js');
const PROTOCOL = join(directory, 'protocol.d.ts');
const DOM = ['lib.dom.d.ts', 'lib.dom.iterable.d.ts'];

const project = join(here, '../../../..');
const lenient = new Set(readFileSync(join(project, '.ci/unchecked-files.txt'), 'utf8').split(/\r?\n/).map(name => join(project, name)));

// The lenient check ignores implicit `any` errors. `noImplicitAny` is still on, because TypeScript would otherwise
// allow reading any field.
const isImplicitAny = code => code >= 7000 && code < 7100;

/** A placeholder for one `${…}` of a template. It survives htm's string concatenation and spreading (`...${…}`). */
class Value {
  constructor(at) {
    this[`...${at}`] = at;
  }

  toString() {
    return `\0${Object.values(this)[0]}\0`;
  }
}

/**
 * Rewrites each html`<${Type} name=${value} />` to html(createElement(Type, { name: value })) for TypeScript. Preserves
 * line numbers.
 */
function withoutTemplates(source) {
  const { text } = source;
  const lineAt = place => source.getLineAndCharacterOfPosition(place).line;
  let result = '';
  let line = 0;
  const write = part => {
    result += part;
    line += part.split('\n').length - 1;
  };
  const copy = (node, begin, end) => {
    let at = begin;
    const visit = child => {
      if (!ts.isTaggedTemplateExpression(child) || child.tag.getText(source) !== 'html') return ts.forEachChild(child, visit);
      write(`${text.slice(at, child.getStart(source))}html(`);
      writeTemplate(child.template);
      write(')');
      at = child.end;
    };
    visit(node);
    write(text.slice(at, end));
  };
  const writeTemplate = template => {
    const spans = template.templateSpans ?? [];
    const writeValue = at => {
      const { expression } = spans[at];
      const begin = expression.getStart(source);
      write(`${'\n'.repeat(lineAt(begin) - line)}(`);
      copy(expression, begin, expression.end);
      write(')');
    };
    const writePart = part => {
      if (part instanceof Value) writeValue(Object.values(part)[0]);
      else if (part?.children) writeElement(part);
      else if (!String(part).includes('\0')) write(JSON.stringify(part));
      else {
        write("''");
        part.split('\0').forEach((_, i, parts) => i % 2 && (write(' + '), writeValue(parts[i])));
      }
    };
    const writeElement = ({ type, props, children }) => {
      write('createElement(');
      writePart(type);
      write(', { ');
      for (const [name, value] of Object.entries(props ?? {})) {
        write(name.startsWith('...') ? '...' : `${JSON.stringify(name)}: `);
        writePart(name.startsWith('...') ? new Value(value) : value);
        write(', ');
      }
      if (children.length > 0) writeList('children: [', children);
      write('})');
    };
    const writeList = (begin, parts) => {
      write(begin);
      parts.forEach(part => (writePart(part), write(', ')));
      write(']');
    };
    const strings = [template.head ?? template, ...spans.map(span => span.literal)].map(part => part.text);
    const made = htm.call((type, props, ...children) => ({ type, props, children }), strings, ...spans.map((_, at) => new Value(at)));
    writeList('[', [made ?? ''].flat());
    write('\n'.repeat(lineAt(template.end) - line));
  };
  copy(source, 0, text.length);
  return result;
}

/** Compiles `files`. An import of a script that `declarations` has gets that text instead of the script's source. */
function compile(files, lib, settings, declarations = new Map()) {
  const options = {
    allowJs: true, checkJs: true, noImplicitAny: true, noUnusedLocals: true, skipLibCheck: true, types: [],
    target: ts.ScriptTarget.ES2023, module: ts.ModuleKind.ESNext, moduleResolution: ts.ModuleResolutionKind.Bundler,
    lib: ['lib.es2023.d.ts', ...lib], // The oldest supported browsers lack later additions.
    ...settings,
  };
  const host = ts.createCompilerHost(options);
  host.getSourceFile = (name, target) => {
    const source = ts.createSourceFile(name, declarations.get(name) ?? host.readFile(name), target);
    if (!name.endsWith('.js')) return source;
    const text = withoutTemplates(source);
    // `self` has a more specific type in a service worker than in other workers.
    const inWorker = `export default /** @param {ServiceWorkerGlobalScope} self */ self => {${text}};`;
    return ts.createSourceFile(name, name === WORKER ? inWorker : text, target, true);
  };
  host.resolveModuleNameLiterals = (names, from) => names.map(({ text }) => {
    const root = roots.find(each => from.startsWith(each));
    const address = resolve('/', dirname(relative(root, from)), text);
    if (address === '/lib/marked.js') return { resolvedModule: { resolvedFileName: join(directory, 'marked.d.ts'), extension: '.d.ts' } };
    const found = address === '/lib/preact.js' ? LIBRARY : roots.map(each => join(each, address)).find(existsSync);
    const declared = found?.replace(/\.js$/, '.d.ts');
    const resolvedFileName = declarations.has(declared) ? declared : found;
    return { resolvedModule: resolvedFileName && { resolvedFileName, extension: /(\.d)?\.\w+$/.exec(resolvedFileName)[0] } };
  });
  return ts.createProgram([PROTOCOL, ...files], options, host);
}

/** Returns the errors in `files` whose codes are not ignored. */
function errorsIn(program, files, isIgnored = () => false) {
  const sources = files.map(name => program.getSourceFile(name));
  const diagnostics = [...program.getOptionsDiagnostics(), ...program.getGlobalDiagnostics(),
    ...sources.flatMap(source => [...program.getSyntacticDiagnostics(source), ...program.getSemanticDiagnostics(source)])];
  const errors = diagnostics.filter(({ code }) => !isIgnored(code)).map(({ file, start, messageText }) =>
    at(file, start, ts.flattenDiagnosticMessageText(messageText, '\n')));
  return [...errors, ...files.flatMap(file => missingArguments(program, file))];
}

/**
 * Returns the declarations of the leniently checked scripts, by file name. The strict check uses these instead of the
 * sources, in which it would take a field that starts as `null` or `[]` to be always empty.
 */
function declarationsOf(program) {
  const declarations = new Map();
  for (const source of program.getSourceFiles().filter(({ fileName }) => lenient.has(fileName))) {
    program.emit(source, (name, text) => declarations.set(name, withTypedRequests(text)), undefined, true, undefined, true);
  }
  return declarations;
}

/** Gives `client.request` the protocol's types. */
const withTypedRequests = text => text.replaceAll(/ request\(type: any, payload\?: \{\},([^]*?)\): Promise<any>/g,
  ' request<T extends keyof Protocol.Requests>(type: T, payload?: Protocol.Requests[T],$1): Promise<Protocol.Responses[T]>');

/** Finds calls with missing arguments, which TypeScript allows in JavaScript files. */
function missingArguments(program, name) {
  const file = program.getSourceFile(name);
  const checker = program.getTypeChecker();
  const errors = [];
  const visit = node => {
    ts.forEachChild(node, visit);
    if (!ts.isCallExpression(node) && !ts.isNewExpression(node)) return;
    const parameters = checker.getResolvedSignature(node)?.declaration?.parameters ?? [];
    const given = node.arguments ?? [];
    const missing = parameters.slice(given.length).find(each => ts.isParameter(each) && each.name.getText() !== 'this' && !each.initializer && !each.dotDotDotToken &&
      !checker.isOptionalParameter(each));
    if (missing && !given.some(ts.isSpreadElement)) errors.push(at(file, node.getStart(), `No argument for '${missing.name.getText()}'.`));
  };
  visit(file);
  return errors;
}

const at = (file, place, message) =>
  `${file ? `${relative(holdfast, file.fileName)}:${file.getLineAndCharacterOfPosition(place).line + 1}: ` : ''}${message}`;

const scriptsIn = root => readdirSync(root, { recursive: true }).filter(name => name.endsWith('.js') && !name.startsWith('lib/')).map(name => join(root, name));
const scripts = served.flatMap(scriptsIn).filter(name => name !== WORKER);
const pages = compile([LIBRARY, ...scripts], DOM, { strict: false, declaration: true, emitDeclarationOnly: true });
const strict = given.length > 0 ? given.flatMap(scriptsIn) : scripts.filter(name => !lenient.has(name));
const errors = errorsIn(compile([LIBRARY, ...strict], DOM, { strict: true, noEmit: true }, declarationsOf(pages)), strict);
if (given.length === 0) {
  const worker = compile([WORKER], ['lib.webworker.d.ts', 'lib.webworker.iterable.d.ts'], { strict: false, noEmit: true });
  errors.push(...errorsIn(pages, scripts.filter(name => lenient.has(name)), isImplicitAny), ...errorsIn(worker, [WORKER], isImplicitAny));
}
errors.forEach(error => console.log(error));
process.exitCode = errors.length > 0 ? 1 : 0;
