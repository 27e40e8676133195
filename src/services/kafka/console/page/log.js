// The page's copy of the log's state, and the list of topics and groups.

/**
 * @typedef {{ topic: string, partition: number, offset: number, timestamp: string, timestamp_ms: number,
 *   key: Bytes, value: Bytes, headers: [Bytes, Bytes][], cut?: number, key_bytes?: number, value_bytes?: number }} LogRecord
 *   `cut`: bytes omitted from the start of a truncated value; `key_bytes` and `value_bytes` are the full sizes
 * @typedef {{ records: LogRecord[], seen: string, searched: number, older: number, newer: number }} Answer
 * @typedef {{ name: string, behind: number | null, queue?: boolean,
 *   partitions: { partition: number, next: number, behind: number }[] }} Reader
 * @typedef {{ name: string, partitions: [number, number][], groups: Reader[], gaps?: boolean }} Topic
 *   `gaps`: some offsets may have no record, so counts of records are upper bounds
 * @typedef {{ topic: string, partition: number, next: number | null, behind: number, consumer: string, lost?: number }} Place
 *   `next`: null where the group has committed nothing; `lost`: offsets that were deleted before the group read them
 * @typedef {{ name: string, active: boolean | null, consumers: number, behind: number | null, partitions: Place[],
 *   queue?: boolean, dead?: number | string }} Group
 *   `active`: null in a read-only log, where the consumers are unknown; `queue`: it is a share group
 *   `dead`: its dead jobs, or null if they cannot be counted
 * @typedef {{ name: string, kind: string, state: string, since_ms: number, error: string,
 *   records: { topic: string, partition: number, offset: number, tries: number }[] }} Runner
 * @typedef {{ name: string, writable: boolean, stuck: Runner[], topic?: Topic, group?: Group, stores?: string[],
 *   topics: { all: number, found: number, records: number, end: number, gaps?: boolean,
 *     shown: { name: string, records: number, end: number, gaps?: boolean }[] },
 *   groups: { all: number, found: number, shown: { name: string, behind: number | null, dead?: number | string }[] } }} Log
 */

// --- Server requests and URLs

/** @param {Record<string, any>} fields */
const given = (fields) => new URLSearchParams(Object.entries(fields).filter(([, value]) => value !== null && value !== undefined && value !== ''));

/**
 * @param {string} what
 * @param {Record<string, any>} parameters empty parameters are omitted
 * @param {string} [body]
 * @param {AbortSignal} [signal]
 */
async function ask(what, parameters, body = '', signal = undefined) {
  const query = String(given(parameters)).replaceAll('+', '%20'); // the server takes a plus sign literally
  // Relative, because a proxy may serve the page under a path prefix.
  const answer = await fetch('console/' + what + '?' + query, { method: 'POST', body, signal: signal ?? null });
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
  // Unlike decodeURIComponent, this accepts a stray percent sign.
  const decode = (/** @type {string} */ part) => new URLSearchParams('=' + part.replace(/[+&]/g, encodeURIComponent)).get('') ?? '';
  const [kind = '', name = ''] = path.split('/').map(decode);
  return { kind: kind || 'topic', name, wanted: new URLSearchParams(query) };
}

// --- The state of the log, and its history over the last two minutes

/** @type {Log} */
let log = {
  name: '',
  writable: false,
  stuck: [],
  topics: { all: 0, found: 0, records: 0, end: 0, shown: [] },
  groups: { all: 0, found: 0, shown: [] },
};
let problem = ''; // why `log` is out of date
let fetchCount = 0;
/** @type {Map<string, { at: number, value: number }[]>} */
const past = new Map();

/** @param {string} what @param {number} value */
const remember = (what, value) => past.set(what, [...(past.get(what) ?? []), { at: Date.now(), value }].slice(-60));

/** Returns the recent growth of a series, per second. @param {string} what */
function speed(what) {
  const seen = (past.get(what) ?? []).slice(-5);
  const [first, last] = [seen[0], seen.at(-1)];
  return first && last && last.at > first.at ? (1000 * (last.value - first.value)) / (last.at - first.at) : 0;
}

/** Whether a series has fallen more than once lately, unlike after a single change. @param {string} what */
function isFalling(what) {
  const values = (past.get(what) ?? []).slice(-5).map(({ value }) => value);
  return values.filter((value, i) => value < (values[i - 1] ?? -1)).length > 1;
}

const kCountHint = 'Counted by offsets: compacted records, transaction markers and records skipped by a repair are included';

/** @param {string} [name] of a topic; default: any topic @returns {string} the prefix for a count of its records */
const atMost = (name) => ((log.topic && log.topic.name === name ? log.topic : log.topics).gaps ? 'at most ' : '');

/** @param {{ records: number, gaps?: boolean }} of */
const showCount = ({ records, gaps }) => h('span', { class: 'num dim', title: kCountHint }, gaps && '≤ ', digits(records));

/** @param {{ topic?: string, group?: string }} wanted the topic or group to fetch details for */
async function fetchLog(wanted) {
  const mine = ++fetchCount;
  const now = await ask('log', { find: /** @type {HTMLInputElement} */ ($('find')).value, ...wanted });
  if (mine !== fetchCount) return; // superseded by a newer request
  log = now;
  remember('all', log.topics.end);
  for (const each of log.topics.shown) remember('topic ' + each.name, each.end);
  for (const each of log.groups.shown) remember('group ' + each.name, each.behind ?? 0);
  show($('where'), log.name || 'in memory');
  showState('');
  showList();
}

/** Says why `log` lacks a topic or group. @param {string} what */
const whyMissing = (what) => (problem ? `This ${what} cannot be shown: ${problem}.` : `This ${what} does not exist.`);

/** @param {number | string | undefined} dead */
const deadCount = (dead) =>
  typeof dead === 'string'
    ? h('b', { class: 'late', title: dead }, 'dead jobs unknown')
    : dead !== undefined && h('b', { class: 'late' }, digits(dead) + ' dead');

/** @param {string} reason empty if connected */
function showState(reason) {
  problem = reason;
  $('state').className = problem && 'lost';
  show($('state'), problem || 'connected');
}

/** Returns a sparkline of the values, or null if they are constant. @param {number[]} values */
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
    entries.length === 0 && h('p', {}, of.all === 0 ? 'none yet' : 'no matches'),
    of.found > entries.length && h('p', {}, `and ${digits(of.found - entries.length)} more: type part of a name to filter`),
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
      deadCount(group.dead),
      (group.dead === undefined || group.behind !== 0) && h('span', { class: 'num ' + lateClass(group.behind) }, lateness(group.behind)),
    ),
  );
  show(
    $('list'),
    entry('topic', '', showCount(log.topics)),
    log.stuck.length > 0 && [h('h2', {}, 'Stuck'), log.stuck.map((runner) => entry('group', runner.name, h('b', { class: 'late' }, runner.state)))],
    log.stores && [h('h2', {}, 'Event stores'), log.stores.map((store) => entry('store', store))],
    ...list('Topics', log.topics, topics),
    ...list('Groups', log.groups, groups),
  );
}
