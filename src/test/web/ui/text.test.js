import assert from 'node:assert/strict';
import { registerHooks } from 'node:module';
import { test } from 'node:test';
import { resolve } from './page-paths.js';

registerHooks({ resolve });
globalThis.matchMedia = () => ({ matches: true });
const { conversationAddress, inviteCodeIn, parseAddress } = await import('../../../main/resources/holdfast/web/ui/address.js');
const { errorMessage, signOutReason } = await import('../../../main/resources/holdfast/web/core/errors.js');
const { groupLabel } = await import('../../../main/resources/holdfast/web/ui/group-label.js');
const { folded } = await import('../../../main/resources/holdfast/web/ui/folding.js');
const { excerpt, formatted, isLong, isOnlyEmoji, marked, plain, roomNamesIn } = await import('../../../main/resources/holdfast/web/ui/text.js');
const { searchEmoji, withEmoji } = await import('../../../main/resources/holdfast/web/ui/emoji-data.js');
await (await import('../../../main/resources/holdfast/web/ui/markdown.js')).loadParser();

const flat = parts => [parts].flat(Infinity);
const links = (text, notified) => flat(formatted(text, 'cat', notified, name => name === '#town')).filter(part => part.markup?.startsWith('<a')).map(part => part.values.find(value => /^(#|http|mailto)/.test(value)));

// Measures CPU time, which reveals regex backtracking and, unlike wall-clock time, is not affected by other processes.
const cpuMs = () => process.cpuUsage().user / 1000;

test('an error is shown as a user-facing sentence, with the time to wait', () => {
  const messageFor = (code, message, retryAfter) => errorMessage({ code, message, retryAfter });
  assert.equal(messageFor('NOT_A_MEMBER', 'you are not in #team; JOIN_ROOM first'), 'You are not in this room. Join it first.');
  assert.equal(messageFor('FORBIDDEN', '#den is private; ask to be invited'), '#den is private; ask to be invited.');
  assert.equal(messageFor('BAD_REQUEST', '`text` must have 1 to 8192 characters'), 'The text must have 1 to 8192 characters.');
  assert.equal(messageFor('RATE_LIMITED', 'retry after retry_after_ms', 11_001), 'Too many attempts. Try again in 12 s.');
  assert.equal(messageFor('NEWER', undefined), 'It did not work.');
});

test('names and searched words are compared without case and accents', () => {
  assert.equal(folded('Łódź KØBENHAVN Straße ẞ IĞDIR ığdır Þór so\u00ADft'), 'lodz kobenhavn strasse ss igdir igdir thor soft');
  const found = (text, words) => flat(marked(text, words)).filter(part => part.markup).map(part => part.values[0]);
  assert.deepEqual(found('In der Straße, an der STRASSE', 'strasse'), ['Straße', 'STRASSE']);
  assert.deepEqual(found('Łódź, Lo\u0301dz\u0301', '“lodz”*'), ['Łódź', 'Lo\u0301dz\u0301']);
  assert.equal(flat(marked('Don’t <b>', "don't")).map(part => part.values?.[0] ?? part).join(''), 'Don’t <b>');
});

test('an excerpt is a short, formatted part around the match', () => {
  const shown = part => (part.markup ? part.markup.replace('$', shown(part.values[0])) : Array.isArray(part) ? part.map(shown).join('') : part);
  assert.equal(shown(excerpt('the *new plan*\nis in `plan.md`', 'plan')), 'the <strong>new <mark>plan</mark></strong> is in <code><mark>plan</mark>.md</code>');
  const long = shown(excerpt(`_${'before '.repeat(200)}needle${' after'.repeat(200)}_`, 'needle'));
  assert.match(long, /^… <em>(before ){1,5}<mark>needle<\/mark>( after){10,30}<\/em> …$/);
  assert.match(shown(excerpt('👩‍👩‍👧'.repeat(99), 'nothing')), /^(👩‍👩‍👧)+ …$/u);
});

test('a link ends before the punctuation of its sentence', () => {
  assert.deepEqual(links('See https://example.org/a, or (https://example.org/b).'), ['https://example.org/a', 'https://example.org/b']);
  assert.deepEqual(links('https://example.org/a_(b)!'), ['https://example.org/a_(b)']);
});

test('a link with thousands of trailing punctuation marks does not freeze the page', () => {
  const begin = cpuMs();
  assert.deepEqual(links('http://a.example/' + ')'.repeat(8000)), ['http://a.example/']);
  assert.deepEqual(links('http://a.example/' + '.'.repeat(8000) + 'x').length, 1);
  assert.ok(cpuMs() - begin < 500);
});

test('only web and mail addresses become links', () => {
  assert.deepEqual(links('javascript:alert(1) data:text/html,x file:///etc/passwd ftp://example.org'), []);
  assert.deepEqual(links('mailto:cat@example.org'), ['mailto:cat@example.org']);
  assert.deepEqual(links('ask cat+b@example.org.'), ['mailto:cat+b@example.org']);
  assert.deepEqual(links('git@example.org:a/b.git root@host preact@10.2.1'), []);
});

test('a direction mark ends a link, so that it cannot disguise the address', () => {
  assert.deepEqual(links('http://example.org/\u202Egnp.exe'), ['http://example.org/']);
  assert.match(rendered(formatted('\u202Ehttp://evil.example/moc.knab//:ptth', 'cat')), /<a dir="ltr"/);
});

test('rooms and people become links to their conversations, but not inside of words and code', () => {
  assert.deepEqual(links('@ben. is in #town, mail x@ben.example, `#code`', { notifies: ['ben'] }), ['#/@ben', '#/town', 'mailto:x@ben.example']);
});

test('only a room that is known becomes a link', () => {
  assert.deepEqual(links('fixes #12, colour #fff, see #Town.'), ['#/town']);
  assert.deepEqual(roomNamesIn('see #Town. and *#bold*, not a#b or https://x.example/#c'), ['#town', '#town.', '#bold']);
  assert.ok(roomNamesIn('_#town_').includes('#town'));
});

test('an invite code is taken from the link that contains it', () => {
  for (const typed of [' ab_c.d-1 ', 'https://chat.example:7443/#/join/ab_c.d-1', 'Join us: <http://x/#/join/ab_c.d-1> today'])
    assert.equal(inviteCodeIn(typed), 'ab_c.d-1');
});

test('errors name fields and reasons in the words of a user', () => {
  const message = '`new` must have 8 to 256 characters; it has 3';
  assert.match(errorMessage({ code: 'BAD_REQUEST', message }), /^The new password must have 8/);
  assert.doesNotMatch(signOutReason({ message: 'wrong username, password or token' }), /wrong|token/);
  assert.match(signOutReason({ message: 'this account is disabled' }), /disabled/);
});

test('a group is named after its other members', () => {
  const real = name => ({ bob: 'Robert Ray', al1: 'Al One', al2: 'Al Two' })[name] ?? '';
  assert.equal(groupLabel({ title: 'Ann, Robert, cat', members: ['bob', 'cat', 'dan'] }, real), 'Robert, cat, dan');
  assert.equal(groupLabel({ title: 'Present for cat', members: ['cat', 'dan'] }, real), 'Present for cat: cat, dan');
  assert.equal(groupLabel({ title: '', members: ['al1', 'al2'] }, real), 'al1, al2');
  assert.equal(groupLabel({ title: 'Trip', members: [...'abcdef'] }, real), 'Trip: a, b, c, d, e and others');
});

test('every legal name has an address and a link', () => {
  for (const name of ['#search', '#join', '#claim', '#ticket', '#2', '#a-', '@search'])
    for (const part of [null, 12, 'about']) assert.equal(parseAddress(conversationAddress(name, part)).name, name);
  const [link] = flat(formatted('#A-', 'cat', {}, name => name === '#a-'));
  assert.deepEqual(link.values, ['#/a-', '#A-']);
});

test('HTML in a message is treated as text', () => {
  const text = '<img src=x onerror=alert(1)> & <b>';
  assert.deepEqual(flat(formatted(text, 'cat')).join(''), text);
});

/** Serializes rendered elements as HTML, for assertions only. */
const rendered = parts => [parts].flat(Infinity).map(part => (part.markup
  ? part.values.map((value, at) => part.markup.split('$')[at] + rendered(value === null ? 'null' : value)).join('') + part.markup.split('$').at(-1)
  : part)).join('');

test('markers around words make them bold, italic or struck', () => {
  for (const [text, expected] of [
    ['**one two** and *three*.', '<strong>one two</strong> and <strong>three</strong>.'],
    ['(_snake_case here_), ~~no~~ ~never~!', '(<em>snake_case here</em>), <s>no</s> <s>never</s>!'],
    ['_**both**_ *_both_*', '<em><strong>both</strong></em> <strong><em>both</em></strong>'],
    ['**see `a*b`**', '<strong>see <code>a*b</code></strong>'],
    ['*éa*', '<strong>éa</strong>'],
  ]) assert.equal(rendered(formatted(text, 'cat')), expected);
});

test('markers that style nothing are left alone', () => {
  for (const text of ['2*3*4', '2 * 3 * 4', 'a snake_case_name', '__init__', '*.js,*.ts', 'rm *.js *.ts', '*args, **kwargs', '~5 to ~6',
    '~/a:~/b', '*_*', '-_- ^_^', '*open', 'a*', '****', '_id,_rev']) {
    assert.equal(rendered(formatted(text, 'cat')), text);
  }
  assert.deepEqual(links('https://example.org/?v=_abc_ https://example.org/a_b_'), ['https://example.org/?v=_abc_', 'https://example.org/a_b_']);
  assert.equal(rendered(formatted('`a *b* c` ```\n*d*\n```', 'cat')), '<code>a *b* c</code> <pre tabindex="0"><code>*d*</code></pre>');
});

test('a block of code has no empty lines around it', () => {
  assert.equal(rendered(formatted('see\n```\na\n```\n```\nb\n```\nthere', 'cat')),
    'see<pre tabindex="0"><code>a</code></pre><pre tabindex="0"><code>b</code></pre>there');
});

test('a long text of markers is rendered quickly', () => {
  const begin = cpuMs();
  for (const piece of ['*a ', '*a*!', '_a', '*', '*`a', '*`*`', '~~a*_', '_a _b_c ', '[a](http://', '[', '> a\n> > b\n', '- a\n  - b\n']) formatted(piece.repeat(20_000 / piece.length), 'cat');
  assert.ok(cpuMs() - begin < 5_000);
});

test('a one-line preview omits the markers', () => {
  assert.equal(plain('**see** `a*b` _and *this*_ 2*3'), 'see a*b and this 2*3');
});

test('only a name that the server has notified is rendered as a mention', () => {
  assert.deepEqual(links('@Ben, @eve and @al_ `@ben`', { notifies: ['ben', 'al_'] }), ['#/@ben', '#/@al_']);
  assert.equal(rendered(formatted('@channel!', 'cat')), '@channel!');
  assert.deepEqual(links('@Ben, @eve and @all', { mentions: ['ben', 'all'] }), ['#/@ben']);
  assert.equal(rendered(formatted('@all', 'cat', { mentions: ['all'] })), '<span class="mention me">@all</span>');
  assert.equal(rendered(formatted('@channel!', 'cat', { notifiesAll: true })), '<span class="mention me">@channel</span>!');
});

const blocks = text => rendered(formatted(text, 'cat')).replaceAll(' value=null', '');

test('quotes and lists end with their last marked line, and keep line breaks, styles and numbers', () => {
  for (const [text, expected] of [
    ['> *one*\n> two\nanswer', '<blockquote><strong>one</strong>\ntwo</blockquote>answer'],
    ['> one\n>\n> # two\n> <b>', '<blockquote>one\n\n# two\n<b></blockquote>'],
    ['to do:\n- a\n  more\n  - b\n- c\nthanks', 'to do:\n<ul><li>a\nmore<ul><li>b</li></ul></li><li>c</li></ul>thanks'],
    ['3. a\n7. b', '<ol><li value=3>a</li><li value=7>b</li></ol>'],
    ['> * a\n> * b', '<blockquote><ul><li>a</li><li>b</li></ul></blockquote>'],
    ['- [x]: y\n- ---\n- # z', '<ul><li>[x]: y</li></ul>- ---<ul><li># z</li></ul>'],
  ]) assert.equal(blocks(text), expected);
});

test('text that only resembles Markdown is left alone', () => {
  for (const text of ['>_<', '>5 s', '>>> 1 + 1', '-5 degrees', '- old\n+ new', '2026. A year', '# no heading', 'a\n---', '    indented',
    '[x](javascript:alert(1))', '[x](/here)', '[x](http://[)', '&amp; \\*', '> '.repeat(4000) + 'x']) assert.equal(blocks(text), text);
});

test('a labelled link shows the host that it really leads to', () => {
  assert.equal(plain('[my *new* plan](https://example.org/a_(b)).'), 'my new plan (example.org).');
  assert.equal(plain('[bank.com](https://bank.com@evil.example/)'), 'bank.com (evil.example)');
  assert.equal(plain('[x](https://аpple.com)'), 'x (xn--pple-43d.com)');
  assert.match(blocks('[a\u202Eb](https://example.org/)'), /<bdi>ab<\/bdi>.*\(example.org\)/s);
});

/** Returns the text that is visible to the reader. */
const visible = text => blocks(text).replace(/<span class="link-rest">.*?<\/span>/gs, '…').replace(/<[^>]*>/g, '');

test('a bare address is followed by its host, unless it visibly begins with that', () => {
  const long = 'login.bank.example.' + 'account.'.repeat(9) + 'evil.example';
  for (const [address, host] of [
    ['https://bank.example@evil.example/', 'evil.example'],
    [`https://bank.example:443-${'0'.repeat(80)}@evil.example/`, 'evil.example'],
    ['https://bank.example\u2215login\u2215@evil.example/', 'evil.example'],
    [`https://${long}/`, long],
    [`https://${'/'.repeat(80)}evil.example`, 'evil.example'],
    ['https://evil.example\\@bank.example/', 'evil.example'],
    ['https://bank.example%2eevil.example/', 'bank.example.evil.example'],
    ['https://аpple.com/', 'xn--pple-43d.com'],
    ['http://0x7f.1/', '127.0.0.1'],
    [`mailto:help@${long}`, `help@${long}`],
  ]) assert.ok(visible(address).endsWith(` (${host})`), visible(address));
  for (const address of ['https://Example.org:8443/@a', 'http://[::1]/?a@b']) assert.equal(visible(address), address);
  assert.match(visible('https://evil.example\u200e.bank.example/'), /^https:\/\/evil.example \(evil.example\)/);
  assert.equal(visible('mailto:Ann@example.org?subject=a'), 'Ann@example.org?subject=a');
  assert.match(visible(`https://example.org/${'a'.repeat(99)}`), /^https:\/\/example.org\/a+…$/);
});

test('an address without a valid host is not a link', () => {
  for (const text of ['http://[', `https://${'a.'.repeat(200)}example/`, 'mailto:?to=a@evil.example', 'mailto:a@example.org?BCC=a@evil.example']) assert.deepEqual(links(text), []);
});

test('a padded label does not push its host away', () => {
  for (const padding of [' ', '\t', '\u3000', '\u2800', '\u3164', '\u2028', '\u2003\u200b', '\u00a0\u202e']) {
    const text = `[bank.example${padding.repeat(90)}.](https://evil.example/)`;
    assert.equal(visible(text), 'bank.example . (evil.example)');
    assert.equal(plain(text), 'bank.example . (evil.example)');
  }
  assert.equal(plain(`[a${'\u0301'.repeat(190)}](https://evil.example/)`), `a${'\u0301'.repeat(4)} (evil.example)`);
});

test('emoji names are replaced, except in code and within words', () => {
  assert.equal(withEmoji(':tada: done :+1::+1:, :nonsense:'), '🎉 done 👍👍, :nonsense:');
  assert.match(withEmoji(':+1::skin-tone-3::tada:'), /^👍\u{1F3FC}?🎉$/u);
  for (const text of ['root:x:0:0', '`a :tada: b`', '```\n:tada:\n```', 'https://example.org/:tada:']) assert.equal(withEmoji(text), text);
  for (const emoji of ['👍🏽', '🇱🇹', '1️⃣', '👩🏽‍❤️‍💋‍👨🏿', '🏴󠁧󠁢󠁳󠁣󠁴󠁿']) assert.deepEqual(searchEmoji(emoji).map(found => found.emoji), [emoji]);
});

test('one to four emoji alone are shown larger', () => {
  for (const text of ['👍', '👩‍👩‍👧‍👦', '❤️ 🎉', '👍🏽']) assert.ok(isOnlyEmoji(text), text);
  for (const text of ['👍 ok', '12', '', '🎉🎉🎉🎉🎉']) assert.ok(!isOnlyEmoji(text), text);
});

test('addresses round-trip through parsing', () => {
  for (const name of ['#town', '@ben', '#a.b-c_1']) {
    assert.deepEqual(parseAddress(conversationAddress(name, 12)), { page: 'conversation', name, seq: 12, panel: null });
  }
  assert.equal(parseAddress('#/town/about').panel, 'about');
  assert.deepEqual(parseAddress('#/join/abcdefgh23456789'), { page: 'join', code: 'abcdefgh23456789' });
  assert.equal(parseAddress('#/join/12').name, '#join');
  assert.deepEqual(parseAddress('#/ticket/t1.AB-_'), { page: 'ticket', ticket: 't1.AB-_' });
  assert.equal(parseAddress('#/ticket/pins').name, '#ticket');
  assert.deepEqual(parseAddress('#/town/thread/3/9'), { page: 'conversation', name: '#town', seq: null, panel: 'thread', root: 3, reply: 9 });
  assert.equal(parseAddress('#/mentions').name, '#mentions');
  assert.equal(parseAddress('').page, 'list');
  assert.equal(parseAddress('#/search/a%20b').query, 'a b');
  assert.equal(parseAddress('#/%E0%A4%A').page, 'conversation');
});

test('whether a text is long depends on its rows at this window width', () => {
  const lines = 'a line of the log, as long as a phone is wide\n'.repeat(20).trim();
  const prose = 'some words '.repeat(130);
  assert.deepEqual([lines, `${lines}\n${lines}`, prose].map(text => isLong(text, 375)), [false, true, true]);
  assert.equal(isLong(prose, 1280), false);
  assert.equal(isLong('```\n' + 'x'.repeat(2000) + '\n```', 375), false, 'code does not wrap');
});
