// The jobs of a work queue, as a part of the group view, and the dialogs that describe and change them.

/**
 * @typedef {{ id: string, partition: number, offset: number, state: string, tries: number, due_ms: number | null,
 *   outcome: Bytes, record: JobRecord | null }} Job
 * @typedef {{ value: Bytes, headers: [Bytes, Bytes][] }} JobRecord
 * @typedef {{ counts: { delayed: number, waiting: number, running: number }, jobs: Job[], more: boolean, last: string,
 *   writable: boolean }} JobPage
 * @typedef {{ id: string, partition: number, offset: number, tries: number, reason: Bytes, details: Bytes,
 *   letter: JobRecord }} DeadJob
 * @typedef {{ count: number, jobs: DeadJob[], more: boolean, last: string, writable: boolean }} DeadJobPage
 */

const kJobsPerPage = 50;
const kMaxRefreshPause_ms = 15000;

/** @param {Bytes | undefined} text */
const firstLine = (text) => (typeof text === 'string' ? visible(clip(text.replace(/\n[^]*/, ' …'), 80)) : '–');
/** @param {JobRecord | null} record */
const taskOf = (record) => record?.headers.find(([name]) => name === 'task')?.[1];
/** Returns the cells with a job's task and arguments. @param {JobRecord | null} record */
const callCells = (record) => [h('td', {}, firstLine(taskOf(record))), h('td', { class: 'text call' }, record ? brief(record.value) : '–')];

/** Names a job in a confirmation. @param {{ id: string }} job @param {JobRecord | null} record */
function nameOfJob({ id }, record) {
  const call = [taskOf(record), record?.value].filter((part) => typeof part === 'string' && part !== '').join(' ');
  return `The job at ${id.split('.').slice(1, 3).join(':')}` + (call && ` (${clip(call, 200)})`);
}

/** @param {Parts[]} parts */
function openDialog(...parts) {
  const dialog = /** @type {HTMLDialogElement} */ ($('ask'));
  dialog.replaceChildren(h('div', {}, ...parts));
  dialog.showModal();
}

const closeDialog = () => /** @type {HTMLDialogElement} */ ($('ask')).close();

/** Calls `change` if the user confirms. @param {string} action @param {string} effect @param {() => Promise<unknown>} change */
function confirmChange(action, effect, change) {
  const result = h('div', { role: 'status' });
  const apply = () => {
    confirmed.disabled = true;
    change().then(
      () => result.isConnected && closeDialog(), // by now, the dialog may show something else
      (error) => {
        show(result, h('p', { class: 'note' }, reasonOf(error)));
        confirmed.disabled = false;
      },
    );
  };
  const confirmed = button(action, apply, { class: 'go' });
  const buttons = h('p', { class: 'buttons' }, confirmed, button('Close', closeDialog, { autofocus: true }));
  openDialog(h('h1', {}, action), h('p', {}, visible(effect)), result, buttons);
}

/** Shows the jobs of one queue in one topic. */
class JobList {
  /** @param {string} group @param {string} topic @param {URLSearchParams} wanted */
  constructor(group, topic, wanted) {
    this.queue = { group, topic };
    this.filter = { state: wanted.get('state') ?? '', contains: wanted.get('contains') ?? '' };
    this.after = wanted.get('after') ?? '';
    this.asked = 0;
    this.dueAt = 0; // of the next periodic refresh
    /** @type {JobPage | undefined} */
    this.page = undefined;
    const state = h(
      'select',
      { name: 'state', 'aria-label': 'State', onchange: () => this.turnTo('', { state: state.value }) },
      h('option', { value: '' }, 'all unfinished'),
      ['delayed', 'waiting', 'running', 'dead'].map((name) => h('option', { selected: name === this.filter.state }, name)),
    );
    const hint = 'Task, argument or job ID';
    const search = h('input', { type: 'search', name: 'job', placeholder: hint, 'aria-label': hint, value: this.filter.contains });
    const lookUp = (/** @type {Event} */ event) => {
      event.preventDefault();
      const text = search.value.trim();
      if (/^(\d+:\d+|[\w-]{22}(\.\d+){2}\S*)$/.test(text)) void this.describe(text);
      else this.turnTo('', { contains: text });
    };
    const job = wanted.get('job');
    if (job) void this.describe(job);
    this.list = h('div', { class: 'list' });
    this.node = h(
      'section',
      { class: 'jobs' },
      h('h2', {}, 'Jobs in ', visible(topic)),
      h('form', { class: 'buttons', onsubmit: lookUp }, state, search),
      this.list,
    );
  }

  refresh() {
    if (performance.now() >= this.dueAt) void this.load();
  }

  /** @param {string} after the ID of the last job of the previous page @param {Record<string, string>} [change] of the filter */
  turnTo(after, change = {}) {
    location.hash = link('group', this.queue.group, { topic: this.queue.topic, ...this.filter, ...change, after });
  }

  async load() {
    const mine = ++this.asked;
    const begun = performance.now();
    this.dueAt = Infinity;
    let parts;
    try {
      const { state, contains } = this.filter;
      const wanted = { ...this.queue, contains, after: this.after, limit: kJobsPerPage };
      const page = await (state === 'dead' ? ask('dead', wanted) : ask('jobs', { ...wanted, state }));
      if (page.jobs.length === 0 && !page.more && this.after !== '' && contains === '') {
        this.after = ''; // the later jobs are gone, or the job before them has moved to the end
        return void this.load();
      }
      if (mine === this.asked) this.page = page;
      parts = state === 'dead' ? this.showDeadPage(page) : this.showPage(page);
    } catch (error) {
      parts = h('p', { class: 'note' }, reasonOf(error));
    }
    if (mine !== this.asked) return; // superseded by a newer request
    // Counting a long queue is expensive, so spend at most a tenth of the time on it.
    this.dueAt = begun + Math.min(10 * (performance.now() - begun), kMaxRefreshPause_ms);
    show(this.list, parts);
  }

  /** @param {JobPage} page @returns {Parts} */
  showPage(page) {
    const { counts, jobs, writable } = page;
    const rows = jobs.map((job) =>
      h(
        'tr',
        { 'data-id': job.id },
        h('td', {}, this.linkTo(job)),
        callCells(job.record),
        h('td', {}, job.state),
        h('td', { class: 'num' }, job.tries),
        h('td', { class: 'num' }, job.due_ms === null ? '–' : clock(job.due_ms)),
        h(
          'td',
          {},
          button('Details', () => void this.describe(job.id)),
          ' ',
          button('Cancel…', () => this.cancel(job), { class: 'cancel', disabled: !writable || job.state === 'running' }),
        ),
      ),
    );
    return [
      h('p', { class: 'counts' }, `${digits(counts.delayed)} delayed, ${digits(counts.waiting)} waiting, ${digits(counts.running)} running`),
      rows.length > 0 && table(['job', 'task', 'arguments', 'state', 'tries', 'due ' + kInZone, ''], rows),
      h(
        'p',
        { class: 'buttons' },
        this.pageButtons(page),
        button('Purge…', () => this.purge(), { class: 'purge', disabled: !writable || counts.delayed + counts.waiting === 0 }),
        !writable && h('span', { class: 'dim' }, 'This console cannot change the log. Use eventlog queue cancel or purge.'),
      ),
    ];
  }

  /** @param {DeadJobPage} page @returns {Parts} */
  showDeadPage(page) {
    const { count, jobs, writable } = page;
    /** @param {string} which @param {{ id: string } | { all: string }} selected @param {string} suffix */
    const actions = (which, selected, suffix) => [
      button(`Retry${suffix}…`, () => this.confirm('Retry', `${which} will run again.`, () => ask('retry', { ...this.queue, ...selected })), {
        class: 'retry',
        disabled: !writable || count === 0,
      }),
      ' ',
      button(`Discard${suffix}…`, () => this.confirm('Discard', `${which} will be removed.`, () => ask('discard', { ...this.queue, ...selected })), {
        class: 'discard',
        disabled: !writable || count === 0,
      }),
    ];
    const rows = jobs.map((job) =>
      h(
        'tr',
        { 'data-id': job.id },
        h('td', {}, this.linkTo(job)),
        callCells(job.letter),
        h('td', { class: 'num' }, job.tries),
        h('td', {}, firstLine(job.reason)),
        h('td', {}, button('Details', () => this.describeDead(job), { class: 'details' }), ' ', actions(nameOfJob(job, job.letter), { id: job.id }, '')),
      ),
    );
    return [
      h('p', { class: 'counts' }, `${digits(count)} dead`),
      rows.length > 0 && table(['job', 'task', 'arguments', 'tries', 'reason', ''], rows),
      h(
        'p',
        { class: 'buttons' },
        this.pageButtons(page),
        actions(`All dead jobs in ${this.queue.topic}, currently ${digits(count)},`, { all: 'true' }, ' all'),
        !writable && h('span', { class: 'dim' }, 'This console cannot change the log. Use eventlog queue retry or discard.'),
      ),
    ];
  }

  /** @param {JobPage | DeadJobPage} page @returns {Parts} */
  pageButtons({ jobs, more, last }) {
    const isSearch = this.filter.contains !== '';
    return [
      isSearch && jobs.length === 0 && h('span', { class: 'dim' }, more ? 'No match so far.' : this.after ? 'No further match.' : 'No match.'),
      this.after !== '' && button('First page', () => this.turnTo('')),
      more && button(isSearch ? 'Search on' : 'Next page', () => this.turnTo(last), { class: 'next' }),
    ];
  }

  /** @param {DeadJob} job */
  describeDead({ id, reason, details, letter }) {
    openDialog(
      h('h1', {}, 'Dead job'),
      h('pre', {}, visible(id)),
      [h('h2', {}, 'Reason'), whole(reason)],
      details !== '' && [h('h2', {}, 'Details'), whole(details)],
      [h('h2', {}, taskOf(letter) ? firstLine(taskOf(letter)) : 'Value'), whole(letter.value)],
      h('p', { class: 'buttons' }, button('Close', closeDialog)),
    );
  }

  /** The ID names the job's first record. Only its queue can read a redriven copy. @param {{ id: string }} job */
  linkTo({ id }) {
    const [partition = 0, offset = 0] = id.split('.').slice(1, 3).map(Number);
    return h('a', { href: link('topic', this.queue.topic, { partition, offset }) }, `${partition}:${offset}`);
  }

  /** @param {string} id */
  async describe(id) {
    let parts;
    try {
      /** @type {Job} */
      const job = await ask('job', { ...this.queue, id });
      const due = job.due_ms !== null && `, due ${dayAndTime(job.due_ms)} ${kInZone}`;
      parts = [
        h('p', {}, this.linkTo(job), ': ', job.state, job.tries > 0 && ', delivered ' + several(job.tries, 'time'), due),
        job.record && [h('h2', {}, taskOf(job.record) ? firstLine(taskOf(job.record)) : 'Value'), whole(job.record.value)],
        job.outcome !== '' && [h('h2', {}, 'Outcome'), whole(job.outcome)],
      ];
    } catch (error) {
      parts = h('p', { class: 'note' }, reasonOf(error));
    }
    openDialog(h('h1', {}, 'Job'), h('pre', {}, visible(id)), parts, h('p', { class: 'buttons' }, button('Close', closeDialog)));
  }

  /** @param {Job} job */
  cancel(job) {
    const question = `${nameOfJob(job, job.record)} will never be delivered to this queue's workers.`;
    this.confirm('Cancel job', question, () => ask('cancel', { ...this.queue, id: job.id }));
  }

  purge() {
    const { delayed = 0, waiting = 0 } = this.page?.counts ?? {};
    const question = `All delayed and waiting jobs in ${this.queue.topic} will be cancelled: currently ${several(delayed + waiting, 'job')}. Running jobs continue.`;
    this.confirm('Purge', question, () => ask('purge', this.queue));
  }

  /** @param {string} action @param {string} effect @param {() => Promise<unknown>} change */
  confirm(action, effect, change) {
    confirmChange(action, effect, () => change().finally(() => void this.load()));
  }
}
