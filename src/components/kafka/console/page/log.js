// What the page knows of the log, and the list of its topics and groups.

/**
 * @typedef {{ topic: string, partition: number, offset: number, timestamp: string, timestamp_ms: number,
 *   key: Bytes, value: Bytes, headers: [Bytes, Bytes][], cut?: number, key_bytes?: number, value_bytes?: number }} LogRecord
 *   `cut`: only a part of it is here, so many bytes of the value are missing in front, and all of it has these sizes
 * @typedef {{ records: LogRecord[], seen: string, searched: number, older: number, newer: number }} Answer
 * @typedef {{ name: string, behind: number | null, partitions: { partition: number, next: number, behind: number }[] }} Reader
 * @typedef {{ name: string, partitions: [number, number][], groups: Reader[], gaps?: boolean }} Topic
 *   `gaps`: some offsets may have no record, so counts of records are upper bounds
 * @typedef {{ topic: string, partition: number, next: number | null, behind: number, consumer: string }} Place
 *   `next`: null where the group has committed nothing
 * @typedef {{ name: string, active: boolean | null, consumers: number, behind: number | null, partitions: Place[] }} Group
 *   `active`: null where only the program that has the log open knows its consumers
 * @typedef {{ name: string, topic?: Topic, group?: Group,
 *   topics: { all: number, found: number, records: number, end: number, gaps?: boolean,
 *     shown: { name: string, records: number, end: number, gaps?: boolean }[] },
 *   groups: { all: number, found: number, shown: { name: string, behind: number | null, active: boolean | null }[] } }} Log
 */

// --- The server, and the address of the page

/** @param {Record<string, any>} fields */
const given = (fields) => new URLSearchParams(Object.entries(fields).filter(([, value]) => value !== null && value !== undefined && value !== ''));

/**
 * @param {string} what
 * @param {Record<string, any>} parameters those that are empty are left out
 * @param {string} [body]
 * @param {AbortSignal} [signal]
 */
async function ask(what, parameters, body = '', signal = undefined) {
  // Relative, because a proxy can have the page below a path of its own.
  const answer = await fetch('console/' + what + '?' + given(parameters), { method: 'POST', body, signal: signal ?? null });
  const json = await answer.json();
  if (!answer.ok) throw new Error(json.error);
  return json;
}

/** @param {string} kind @param {string} name empty: all topics @param {Record<string, any>} [wanted] */
function link(kind, name, wanted = {}) {
  const place = name === '' ? '#/' : '#/' + kind + '/' + encodeURIComponent(name);
  return (place + '?' + given(wanted)).replace(/\?$/, '');
}

function here() {
  const [path = '', query = ''] = location.hash.slice(2).split('?');
  const [kind = '', name = ''] = path.split('/').map(decodeURIComponent);
  return { kind: kind || 'topic', name, wanted: new URLSearchParams(query) };
}

// --- What the log has, and how that has changed in the last two minutes

/** @type {Log} */
let log = {
  name: '',
  topics: { all: 0, found: 0, records: 0, end: 0, shown: [] },
  groups: { all: 0, found: 0, shown: [] },
};
let looks = 0;
/** @type {Map<string, { at: number, value: number }[]>} */
const past = new Map();

/** @param {string} what @param {number} value */
const remember = (what, value) => past.set(what, [...(past.get(what) ?? []), { at: Date.now(), value }].slice(-60));

/** @param {string} what how much it has grown a second, lately */
function speed(what) {
  const seen = (past.get(what) ?? []).slice(-5);
  const [first, last] = [seen[0], seen.at(-1)];
  return first && last && last.at > first.at ? (1000 * (last.value - first.value)) / (last.at - first.at) : 0;
}

const kCountHint = 'Counted by offsets: compacted records, transaction markers and records skipped by a repair are included';

/** @param {string} [name] of a topic; default: any topic @returns {string} the prefix for a count of its records */
const atMost = (name) => ((log.topic && log.topic.name === name ? log.topic : log.topics).gaps ? 'at most ' : '');

/** @param {{ records: number, gaps?: boolean }} of */
const showCount = ({ records, gaps }) => h('span', { class: 'num dim', title: kCountHint }, gaps && '≤ ', digits(records));

/** @param {{ topic?: string, group?: string }} wanted what to describe */
async function look(wanted) {
  const mine = ++looks;
  const now = await ask('log', { find: /** @type {HTMLInputElement} */ ($('find')).value, ...wanted });
  if (mine !== looks) return; // somebody has gone on
  log = now;
  remember('all', log.topics.end);
  for (const each of log.topics.shown) remember('topic ' + each.name, each.end);
  for (const each of log.groups.shown) remember('group ' + each.name, each.behind ?? 0);
  show($('where'), log.name || 'in memory');
  showState('');
  showList();
}

/** @param {string} problem empty: none */
function showState(problem) {
  $('state').className = problem && 'lost';
  show($('state'), problem || 'connected');
}

/** @param {number[]} values a line that shows how they have changed, unless they have not */
function spark(values) {
  const most = Math.max(...values);
  if (values.length < 3 || values.every((value) => value === values[0])) return null;
  const points = values.map((value, i) => `${((i * 52) / (values.length - 1)).toFixed(1)} ${(13 - (12 * value) / most).toFixed(1)}`);
  const make = (/** @type {'svg' | 'path'} */ tag) => document.createElementNS('http://www.w3.org/2000/svg', tag);
  const line = fill(make('path'), { d: 'M' + points.join('L') });
  return fill(make('svg'), { class: 'spark', viewBox: '0 0 52 14', 'aria-hidden': 'true' }, line);
}

function showList() {
  const { kind, name } = here();
  const entry = (/** @type {string} */ its, /** @type {string} */ text, /** @type {Parts[]} */ ...right) =>
    h(
      'a',
      { href: link(its, text), 'aria-current': its === kind && text === name && 'page' },
      h('span', { title: text }, text === '' ? 'Everything' : visible(text)),
      ...right,
    );
  const list = (
    /** @type {string} */ title,
    /** @type {{ all: number, found: number }} */ of,
    /** @type {HTMLElement[]} */ entries,
  ) => [
    h('h2', {}, title, ' ', of.all > 0 && digits(of.all)),
    ...entries,
    entries.length === 0 && h('p', {}, of.all === 0 ? 'none yet' : 'none has this in its name'),
    of.found > entries.length && h('p', {}, `and ${digits(of.found - entries.length)} more: type a part of the name`),
  ];
  const values = (/** @type {string} */ what) => (past.get(what) ?? []).map(({ value }) => value);
  const steps = (/** @type {string} */ what) =>
    values(what).flatMap((value, i, all) => (i === 0 ? [] : Math.max(0, value - (all[i - 1] ?? 0))));
  const topics = log.topics.shown.map((topic) =>
    entry('topic', topic.name, spark(steps('topic ' + topic.name)), showCount(topic)),
  );
  const groups = log.groups.shown.map((group) =>
    entry(
      'group',
      group.name,
      h('span', { class: lateClass(group.behind) }, spark(values('group ' + group.name))),
      h('span', { class: 'num ' + lateClass(group.behind) }, lateness(group.behind)),
    ),
  );
  show(
    $('list'),
    entry('topic', '', showCount(log.topics)),
    ...list('Topics', log.topics, topics),
    ...list('Groups', log.groups, groups),
  );
}
