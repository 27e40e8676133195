// Builds the DOM nodes of the page. Records can contain any bytes, so text is never parsed as HTML and always becomes a
// text node. The Content-Security-Policy forbids all other scripts and all other origins.

/** @typedef {string | null | { base64: string }} Bytes invalid UTF-8 is sent as base64 */
/** @typedef {Node | string | number | false | null | undefined} Part */
/** @typedef {Part | any[]} Parts arbitrarily nested arrays of parts */

const kMaxChars = 200000; // maximum characters shown of a value; more would stall the browser
const kMaxDumpBytes = 4096; // maximum bytes shown in a hex dump

// --- Nodes

/** @param {string} id */
const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/**
 * Sets attributes, listeners (`onclick`) and properties of the style (`--group`), and adds children.
 * @template {HTMLElement | SVGElement} T
 * @param {T} node
 * @param {Record<string, any>} props
 * @param {Parts[]} children
 */
function fill(node, props, ...children) {
  for (const [name, value] of Object.entries(props)) {
    if (value === false || value === null || value === undefined) continue;
    if (typeof value === 'function') node.addEventListener(name.slice(2), value);
    else if (name === 'style') {
      for (const [key, text] of Object.entries(value)) node.style.setProperty(key, text);
    } else node.setAttribute(name, value === true ? '' : String(value));
  }
  for (const child of /** @type {Part[]} */ (children.flat(Infinity))) {
    if (child === false || child === null || child === undefined) continue;
    node.append(child instanceof Node ? child : String(child));
  }
  return node;
}

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Record<string, any>} [props]
 * @param {Parts[]} children
 */
const h = (tag, props = {}, ...children) => fill(document.createElement(tag), props, children);

/** @param {string} text @param {() => void} onclick @param {Record<string, any>} [props] */
const button = (text, onclick, props = {}) => h('button', { type: 'button', onclick, ...props }, text);

/** @type {WeakMap<HTMLElement, number>} the timer of each update that `show` has postponed */
const postponed = new WeakMap();

/**
 * Replaces a node's children, unless they are unchanged. That preserves focus, selection and hover state.
 * The update is postponed while a link or button among them is pressed, because replacing it would lose the click.
 * @param {HTMLElement} parent
 * @param {Parts[]} parts
 */
function show(parent, ...parts) {
  clearTimeout(postponed.get(parent));
  if (parent.querySelector('a:active, button:active')) {
    postponed.set(parent, setTimeout(() => show(parent, ...parts), 50));
    return;
  }
  const fresh = h('div', {}, ...parts);
  if (fresh.innerHTML === parent.innerHTML) return;
  const active = document.activeElement;
  const focus = active && parent.contains(active) && controlName(active);
  parent.replaceChildren(...fresh.childNodes);
  if (!focus) return;
  const controls = /** @type {HTMLElement[]} */ ([...parent.querySelectorAll('a, button')]);
  controls.find((each) => controlName(each) === focus)?.focus({ preventScroll: true });
}

/** Identifies a link or button across updates. @param {Element} node */
const controlName = (node) => `${node.closest('[data-id]')?.getAttribute('data-id')} ${node.getAttribute('href') ?? node.textContent}`;

/** Shortens a text, and marks the cut. @param {string} text @param {number} most */
const clip = (text, most) => (text.length > most ? text.slice(0, most) + '…' : text);

// --- Numbers and times

/** @param {number} count */
const digits = (count) => count.toLocaleString('en');
/** @param {number} count @param {string} what */
const several = (count, what) => digits(count) + ' ' + what + (count === 1 ? '' : 's');
/** @param {number | null} behind null: the group has committed nothing */
const lateness = (behind) => (behind === null ? 'no commits' : behind > 0 ? digits(behind) + ' behind' : 'up to date');
/** @param {number | null} behind */
const lateClass = (behind) => (behind !== null && behind > 0 ? 'late' : 'dim');

// The page shows all times in the browser's time zone.
const kInZone = 'in ' + (Intl.DateTimeFormat().resolvedOptions().timeZone.split('/').at(-1) ?? '').replaceAll('_', ' ');

/** @param {number} time_ms */
function dayAndTime(time_ms) {
  const local = new Date(time_ms - new Date(time_ms).getTimezoneOffset() * 60000);
  // A record's timestamp can be any number, including an invalid date.
  return Number.isNaN(local.getTime()) ? String(time_ms) : local.toISOString().slice(0, 23).replace('T', ' ');
}

/** Formats a time, with the date only if it is not today. @param {number} time_ms */
function clock(time_ms) {
  const time = dayAndTime(time_ms);
  const isToday = time.slice(0, 10) === dayAndTime(Date.now()).slice(0, 10);
  return isToday ? time.slice(11) : time.slice(0, 19);
}

/** @param {number} seconds */
function duration(seconds) {
  for (const [size, unit] of /** @type {[number, string][]} */ ([[86400, 'day'], [3600, 'hour'], [60, 'minute']])) {
    if (seconds >= 1.5 * size) return 'about ' + several(Math.round(seconds / size), unit);
  }
  return several(Math.max(1, Math.round(seconds)), 'second');
}

// --- Record contents

// Matches invisible characters and bidirectional controls, which reorder the text after them. A run of the same
// character is one match.
const kInvisible = /([\p{Cc}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}\ufff9-\ufffb])\1*/gu;

/**
 * Returns the text with each character that matches kInvisible replaced by a label like U+202E.
 * @param {string} text
 * @returns {Part[]}
 */
function visible(text) {
  /** @type {Part[]} */
  const parts = [];
  let from = 0;
  for (const { 0: run, 1: letter = '', index } of text.matchAll(kInvisible)) {
    if (letter === '\n' || letter === '\t' || text.startsWith('\r\n', index)) continue;
    // Keep joiners and variation selectors after non-Latin characters: many writing systems and emoji need them.
    if (/\u200c|\u200d|\ufe0f/.test(letter) && text.charCodeAt(index - 1) > 0x24f) continue;
    const code = /** @type {number} */ (letter.codePointAt(0)).toString(16).toUpperCase();
    const times = run.length / letter.length;
    parts.push(text.slice(from, index), h('span', { class: 'odd' }, 'U+' + code.padStart(4, '0'), times > 1 && ' × ' + digits(times)));
    from = index + run.length;
  }
  parts.push(text.slice(from));
  return parts;
}

/**
 * Like `visible`, with syntax highlighting for JSON keys and numbers.
 * @param {string} text
 */
function colored(text) {
  if (!/^\s*[[{]/.test(text)) return visible(text);
  /** @type {Part[]} */
  const parts = [];
  let from = 0;
  const tokens = /("(?:[^"\\]|\\.)*")(\s*:)?|-?\b\d[\d.eE+-]*|\b(?:true|false|null)\b/g;
  for (const { 0: token, 1: quoted, 2: colon, index } of text.matchAll(tokens)) {
    if (quoted && !colon) continue;
    parts.push(...visible(text.slice(from, index)), h('span', { class: quoted ? 'k' : 'n' }, visible(token)));
    from = index + token.length;
  }
  parts.push(...visible(text.slice(from)));
  return parts;
}

/**
 * Pretty-prints JSON. Only whitespace changes: numbers and keys appear exactly as stored.
 * @param {string} json
 */
function indent(json) {
  let text = '';
  let depth = 0;
  const line = () => '\n' + '  '.repeat(Math.min(depth, 40));
  for (const [token] of json.matchAll(/"(?:[^"\\]|\\.)*"|[{[]\s*[}\]]|[{}[\],:]|[^\s{}[\],:"]+/g)) {
    if (token === '{' || token === '[') {
      ++depth;
      text += token + line();
    } else if (token === '}' || token === ']') {
      --depth;
      text += line() + token;
    } else if (token === ',') text += ',' + line();
    else if (token === ':') text += ': ';
    else text += /^[{[]/.test(token) ? token[0] + token.slice(-1) : token;
  }
  return text;
}

/** @param {string} text */
function isJson(text) {
  try {
    return /^\s*[[{]/.test(text) && JSON.parse(text) !== null;
  } catch {
    return false;
  }
}

/** @param {{ base64: string }} bytes */
const decoded = (bytes) => Uint8Array.from(atob(bytes.base64), (letter) => letter.charCodeAt(0));
/** @param {Uint8Array} bytes */
const hex = (bytes) => Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(' ');

/** @param {Uint8Array} bytes */
function dump(bytes) {
  const lines = [];
  for (let at = 0; at < Math.min(bytes.length, kMaxDumpBytes); at += 16) {
    const row = bytes.subarray(at, at + 16);
    const letters = Array.from(row, (byte) => (byte > 31 && byte < 127 ? String.fromCharCode(byte) : '·'));
    lines.push(at.toString(16).padStart(6, '0') + '  ' + hex(row).padEnd(49) + letters.join(''));
  }
  return lines.join('\n');
}

/**
 * Returns a regex for the text. Like the server's search, it ignores case and also matches JSON escapes.
 * @param {string} text
 */
function searchFor(text) {
  const escaped = (/** @type {string} */ letter) =>
    letter.replace(/[^]/g, (unit) => '\\\\+u' + unit.charCodeAt(0).toString(16).padStart(4, '0'));
  const letters = Array.from(text, (letter) => {
    const plain = '\\\\*' + letter.replace(/[\\^$.*+?()[\]{}|/]/, '\\$&');
    return `(?:${[plain, escaped(letter.toLowerCase()), escaped(letter.toUpperCase())].join('|')})`;
  });
  return new RegExp(letters.join(''), 'iu');
}

/**
 * Returns a one-line preview for the record list.
 * @param {Bytes} bytes
 * @param {RegExp} [search] the text to highlight
 * @param {number} [size] the full size, if `bytes` is truncated
 * @returns {Parts}
 */
function brief(bytes, search, size) {
  if (bytes === null) return h('span', { class: 'dim' }, 'null');
  if (bytes === '') return h('span', { class: 'dim' }, 'empty');
  if (typeof bytes !== 'string') {
    const all = decoded(bytes);
    return [h('span', { class: 'dim' }, several(size ?? all.length, 'byte') + '  '), hex(all.subarray(0, 32)), all.length > 32 && ' …'];
  }
  const found = search?.exec(bytes);
  if (!found) return colored(clip(bytes, 400));
  const at = found.index;
  const from = at < 40 ? 0 : at - 20;
  const behind = at + found[0].length;
  return [
    from > 0 && '…',
    ...visible(bytes.slice(from, at)),
    h('mark', {}, visible(bytes.slice(at, behind))),
    ...visible(clip(bytes.slice(behind), 400)),
  ];
}

/** @param {Bytes} bytes @returns {Parts} */
function whole(bytes) {
  if (bytes === null) return h('p', { class: 'dim' }, 'null: a tombstone');
  if (bytes === '') return h('p', { class: 'dim' }, 'empty');
  const download = () => {
    const href = URL.createObjectURL(new Blob([typeof bytes === 'string' ? bytes : decoded(bytes)]));
    h('a', { href, download: 'value' }).click();
    URL.revokeObjectURL(href);
  };
  const note = (/** @type {number} */ most, /** @type {number} */ all, /** @type {string} */ what) =>
    all > most && h('p', { class: 'dim' }, `Showing the first ${digits(most)} of ${several(all, what)}. `, button('Download', download));
  if (typeof bytes !== 'string') {
    const all = decoded(bytes);
    return [h('pre', {}, dump(all)), note(kMaxDumpBytes, all.length, 'byte')];
  }
  const isSmall = bytes.length <= kMaxChars;
  return [
    h('pre', {}, isSmall && isJson(bytes) ? colored(indent(bytes)) : visible(bytes.slice(0, kMaxChars))),
    note(kMaxChars, bytes.length, 'character'),
  ];
}
