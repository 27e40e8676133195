// The jobs of a work queue, as a part of the group view, and the dialogs that describe and change them.

/**
 * @typedef {{ id: string, partition: number, offset: number, state: string, tries: number, due_ms: number | null,
 *   outcome: Bytes }} Job
 * @typedef {{ counts: { delayed: number, waiting: number, running: number }, jobs: Job[], more: boolean,
 *   writable: boolean }} JobPage
 * @typedef {{ id: string, partition: number, offset: number, tries: number, reason: Bytes, details: Bytes,
 *   letter: { value: Bytes, headers: [Bytes, Bytes][] } }} DeadJob
 * @typedef {{ count: number, jobs: DeadJob[], more: boolean, writable: boolean }} DeadJobPage
 */

const kJobsPerPage = 50;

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
    change().then(closeDialog, (error) => show(result, h('p', { class: 'note' }, reasonOf(error))));
  };
  const confirmed = button(action, apply, { class: 'go' });
  const buttons = h('p', { class: 'buttons' }, confirmed, button('Close', closeDialog, { autofocus: true }));
  openDialog(h('h1', {}, action), h('p', {}, visible(effect)), result, buttons);
}

/** Shows the jobs of one queue in one topic. */
class JobList {
  /** @param {string} group @param {string} topic */
  constructor(group, topic) {
    this.queue = { group, topic };
    this.after = '';
    this.asked = 0;
    this.dueAt = 0; // of the next periodic refresh
    /** @type {JobPage | undefined} */
    this.page = undefined;
    this.state = h(
      'select',
      { name: 'state', 'aria-label': 'State', onchange: () => this.turnTo('') },
      h('option', { value: '' }, 'all unfinished'),
      ['delayed', 'waiting', 'running', 'dead'].map((state) => h('option', {}, state)),
    );
    const id = h('input', { name: 'job', placeholder: 'Look up a job ID', 'aria-label': 'Job ID', required: true });
    const lookUp = (/** @type {Event} */ event) => {
      event.preventDefault();
      void this.describe(id.value.trim());
    };
    this.list = h('div');
    this.node = h(
      'section',
      { class: 'jobs' },
      h('h2', {}, 'Jobs in ', visible(topic)),
      h('form', { class: 'buttons', onsubmit: lookUp }, this.state, id),
      this.list,
    );
  }

  refresh() {
    if (performance.now() >= this.dueAt) void this.load();
  }

  /** @param {string} after the ID of the last job of the previous page */
  turnTo(after) {
    this.after = after;
    void this.load();
  }

  async load() {
    const mine = ++this.asked;
    const begun = performance.now();
    this.dueAt = Infinity;
    let parts;
    try {
      const wanted = { ...this.queue, after: this.after, limit: kJobsPerPage };
      if (this.state.value === 'dead') {
        parts = this.showDeadPage(await ask('dead', wanted));
      } else {
        const page = await ask('jobs', { ...wanted, state: this.state.value });
        if (mine === this.asked) this.page = page;
        parts = this.showPage(page);
      }
    } catch (error) {
      parts = h('p', { class: 'note' }, reasonOf(error));
    }
    if (mine !== this.asked) return; // superseded by a newer request
    // Counting a long queue is expensive, so spend at most a tenth of the time on it.
    this.dueAt = begun + 10 * (performance.now() - begun);
    show(this.list, parts);
  }

  /** @param {JobPage} page @returns {Parts} */
  showPage({ counts, jobs, more, writable }) {
    const rows = jobs.map((job) =>
      h(
        'tr',
        { 'data-id': job.id },
        h('td', {}, this.linkTo(job)),
        h('td', { class: 'num' }, job.state),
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
      rows.length > 0 && table(['job', 'state', 'tries', 'due ' + kInZone, ''], rows),
      h(
        'p',
        { class: 'buttons' },
        this.pageButtons(jobs, more),
        button('Purge…', () => this.purge(), { class: 'purge', disabled: !writable || counts.delayed + counts.waiting === 0 }),
        !writable && h('span', { class: 'dim' }, 'This console cannot change the log. Use eventlog queue cancel or purge.'),
      ),
    ];
  }

  /** @param {DeadJobPage} page @returns {Parts} */
  showDeadPage({ count, jobs, more, writable }) {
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
    const firstLine = (/** @type {Bytes | undefined} */ text) => (typeof text === 'string' ? visible(text.split('\n')[0]?.slice(0, 80) ?? '') : '–');
    const rows = jobs.map((job) =>
      h(
        'tr',
        { 'data-id': job.id },
        h('td', {}, this.linkTo(job)),
        h('td', {}, firstLine(job.letter.headers.find(([name]) => name === 'task')?.[1])),
        h('td', { class: 'num' }, job.tries),
        h('td', {}, firstLine(job.reason)),
        h('td', {}, button('Details', () => this.describeDead(job), { class: 'details' }), ' ', actions(`The job at ${job.partition}:${job.offset}`, { id: job.id }, '')),
      ),
    );
    return [
      h('p', { class: 'counts' }, `${digits(count)} dead`),
      rows.length > 0 && table(['job', 'task', 'tries', 'reason', ''], rows),
      h(
        'p',
        { class: 'buttons' },
        this.pageButtons(jobs, more),
        actions(`All dead jobs in ${this.queue.topic}, currently ${digits(count)},`, { all: 'true' }, ' all'),
        !writable && h('span', { class: 'dim' }, 'This console cannot change the log. Use eventlog queue retry or discard.'),
      ),
    ];
  }

  /** @param {{ id: string }[]} jobs @param {boolean} more @returns {Parts} */
  pageButtons(jobs, more) {
    return [
      this.after !== '' && button('First page', () => this.turnTo('')),
      more && button('Next page', () => this.turnTo(jobs.at(-1)?.id ?? ''), { class: 'next' }),
    ];
  }

  /** @param {DeadJob} job */
  describeDead({ id, reason, details, letter }) {
    openDialog(
      h('h1', {}, 'Dead job'),
      h('pre', {}, visible(id)),
      [h('h2', {}, 'Reason'), whole(reason)],
      details !== '' && [h('h2', {}, 'Details'), whole(details)],
      [h('h2', {}, 'Value'), whole(letter.value)],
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
        job.outcome !== '' && [h('h2', {}, 'Outcome'), whole(job.outcome)],
      ];
    } catch (error) {
      parts = h('p', { class: 'note' }, reasonOf(error));
    }
    openDialog(h('h1', {}, 'Job'), h('pre', {}, visible(id)), parts, h('p', { class: 'buttons' }, button('Close', closeDialog)));
  }

  /** @param {Job} job */
  cancel({ id, partition, offset }) {
    const question = `The job at ${partition}:${offset} will never be delivered to this queue's workers.`;
    this.confirm('Cancel job', question, () => ask('cancel', { ...this.queue, id }));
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
