// The live record list of one topic or all topics, newest first. Pages are added only at its ends. Sorting them in by
// timestamp would put records where the user has already scrolled past.

const kMaxRows = 1500; // with more rows than this, the list is reloaded with the newest records
const kMaxWaiting = 1000; // maximum number of new records to buffer while the user is reading
const kPause_ms = 200; // pause between polls for new records; faster updates would be unreadable

/** Returns the log and the partitions that a cursor covers. @param {string} seen */
const partsOf = (seen) => seen.split(' ').map((part) => part.replace(/:\d+-\d+$/, ''));

/** @param {number} ms */
const sleep = (ms) => new Promise((wake) => setTimeout(wake, ms));

/** @implements {View} */
class RecordsView {
  /** @param {string} name empty: all topics @param {URLSearchParams} wanted */
  constructor(name, wanted) {
    this.name = name;
    this.wanted = wanted;
    this.query = {
      topic: name,
      partition: wanted.get('partition'),
      key: wanted.get('key'),
      contains: wanted.get('contains'),
    };
    this.isFiltered = wanted.has('key') || wanted.has('contains');
    this.search = this.query.contains ? searchFor(this.query.contains) : undefined;
    const time = wanted.get('time');
    this.place = { offset: wanted.get('offset'), time_ms: time && Math.max(0, Date.parse(time) || 0) };
    this.hasPlace = wanted.has('offset') || wanted.has('time');
    this.isLive = !this.hasPlace;
    this.seen = ''; // the server's cursor; empty starts a new search
    this.left = { older: 0, newer: 0, searched: 0 };
    /** @type {{ record: LogRecord, row: HTMLElement }[]} */
    this.rows = [];
    /** @type {LogRecord[]} */
    this.waiting = []; // new records that are buffered, not shown, while the user is reading
    /** @type {{ record: LogRecord, row: HTMLElement, detail: HTMLElement, readers: HTMLElement, jobs: Map<string, string> } | undefined} `jobs`: its state in each queue */
    this.opened = undefined;
    this.wantsNewer = false; // whether to load more records after the requested offset or time
    this.pointed = 0; // when the pointer last moved over the records
    this.isGone = false;
    this.interrupt = new AbortController(); // interrupts the wait in `run`

    this.head = h('div');
    this.missing = h('div', { role: 'status' });
    this.body = h('tbody');
    this.rest = h('div', { class: 'rest', role: 'status' });
    this.news = h('div', { class: 'news', role: 'status' });
    this.pause = button('', () => this.toggleLive());
    this.form = this.makeForm();
    this.columns = ['time', ...(name === '' ? ['topic'] : []), 'offset', 'key', 'value'];
    const heads = this.columns.map((column) => h('th', { class: column }, column, column === 'time' && ' ' + kInZone));
    const onpointermove = () => {
      this.pointed = Date.now();
    };
    $('main').replaceChildren(
      this.head,
      this.form,
      this.missing,
      h('table', { class: 'records', onpointermove }, h('thead', {}, h('tr', {}, heads)), this.body),
      this.rest,
    );
    $('main').onscroll = () => this.wake();
    this.refresh();
    void this.run();
  }

  makeForm() {
    const search = (/** @type {string} */ name, /** @type {string} */ hint, /** @type {string} */ title) => {
      const value = this.wanted.get(name === 'search' ? 'contains' : name) ?? '';
      const oninput = (/** @type {Event} */ event) => {
        const isCleared = value !== '' && /** @type {HTMLInputElement} */ (event.target).value === '';
        if (isCleared) this.go({});
      };
      const onkeydown = (/** @type {KeyboardEvent} */ event) => {
        if (event.key !== 'ArrowDown') return;
        event.preventDefault();
        this.rows[0]?.row.focus();
      };
      return h('input', { type: 'search', name, placeholder: hint, 'aria-label': title, title, value, oninput, onkeydown });
    };
    const partitions = log.topic?.partitions.length ?? 1;
    const options = Array.from({ length: partitions }, (_, i) =>
      h('option', { value: i, selected: this.wanted.get('partition') === String(i) }, 'Partition ' + i),
    );
    const onchange = () => this.go({});
    const onblur = (/** @type {Event} */ event) => {
      const { value } = /** @type {HTMLInputElement} */ (event.target);
      const isChanged = !Object.is(Date.parse(value), Date.parse(this.wanted.get('time') ?? ''));
      if (isChanged && !this.isGone) this.go({});
    };
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      this.go({});
    };
    return h(
      'form',
      { class: 'filter', onsubmit },
      search('search', 'Search text  /', 'Only records that contain this text in their key, value or headers'),
      search('key', 'Key', 'Only records with exactly this key'),
      partitions > 1 &&
        h('select', { name: 'partition', 'aria-label': 'Partition', onchange }, h('option', { value: '' }, 'All partitions'), options),
      h('input', {
        type: 'datetime-local',
        name: 'time',
        step: 1,
        'aria-label': 'Show the records at this time ' + kInZone,
        title: 'Show the records at this time ' + kInZone,
        value: this.wanted.get('time'),
        onblur, // `change` fires with each digit
      }),
      h('button', { hidden: true }), // lets the Enter key submit
      this.pause,
      this.news,
    );
  }

  /** Navigates to the form's filter. @param {Record<string, string>} change overrides fields of the form */
  go(change) {
    const { search = '', ...fields } = Object.fromEntries(/** @type {[string, string][]} */ ([...new FormData(this.form)]));
    const hash = link('topic', this.name, { contains: search.trim(), ...fields, ...change });
    if (hash === (location.hash || '#/')) void route();
    else location.hash = hash;
  }

  toggleLive() {
    if (this.hasPlace) return this.go({ time: '' });
    this.isLive = !this.isLive;
    this.refresh();
    this.wake();
  }

  // --- Loading records

  stop() {
    this.isGone = true;
    $('main').onscroll = null;
    this.wake();
  }

  wake() {
    this.interrupt.abort();
  }

  // Sends one request at a time, because each continues from the previous cursor. A long poll for new records is
  // aborted when the user scrolls to older ones.
  async run() {
    while (!this.isGone) {
      this.interrupt = new AbortController();
      const signal = this.interrupt.signal;
      try {
        if (this.seen === '' && this.hasPlace) await this.findPlace();
        else if (this.seen === '' || this.wantsOlder()) await this.loadOlder();
        else if (this.wantsNewer || this.searchesNewer()) {
          this.wantsNewer = false;
          await this.load({});
        } else if (this.isLive && this.waiting.length < kMaxWaiting) {
          await this.load({ wait_ms: 5000, limit: 500 }, signal);
          await sleep(kPause_ms);
        } else await new Promise((wake) => signal.addEventListener('abort', wake));
      } catch (error) {
        if (signal.aborted) continue;
        show(this.rest, h('p', { class: 'note' }, reasonOf(error)));
        await sleep(2000);
      }
    }
  }

  // A search from a time covers the newer records too, until it has filled the screen.
  searchesNewer() {
    return this.isFiltered && this.hasPlace && this.left.newer > 0 && this.rows.length < 50;
  }

  clear() {
    this.rows = [];
    this.opened = undefined;
    this.body.replaceChildren();
  }

  wantsOlder() {
    const { scrollHeight, scrollTop, clientHeight } = $('main');
    return this.left.older > 0 && scrollHeight - scrollTop - clientHeight < 500;
  }

  async loadOlder() {
    await this.load({ older: '1' });
    // A long search takes many requests, so also fetch newly appended matches between them.
    if (this.isFiltered && this.isLive) await this.load({});
  }

  /** @param {Record<string, any>} parameters @param {AbortSignal} [signal] */
  async load(parameters, signal) {
    const isFirst = this.seen === '';
    /** @type {Answer} */
    const answer = await ask('records', { ...this.query, ...parameters }, this.seen, signal);
    if (this.isGone) return;
    const parts = new Set(partsOf(answer.seen));
    if (!isFirst && !partsOf(this.seen).every((part) => parts.has(part))) {
      this.seen = ''; // a topic has been deleted, and perhaps created again
      this.waiting = [];
      return;
    }
    this.seen = answer.seen;
    const { older, newer } = answer;
    this.left = { older, newer, searched: answer.searched + (isFirst ? 0 : this.left.searched) };
    if (isFirst) this.clear();
    if (this.isLive && !parameters['older']) {
      this.waiting.unshift(...answer.records);
      this.release(false);
    } else this.insert(answer.records, parameters['older'] ? this.rows.length : 0, false);
    this.showRest();
  }

  // Loads the records around the requested offset or time, and highlights the record at that position.
  async findPlace() {
    await this.load({ ...this.place, limit: 50 });
    await this.load({ older: '1' });
    const { offset, time_ms } = this.place;
    const isBehind = (/** @type {LogRecord} */ record) =>
      offset === null ? record.timestamp_ms >= Number(time_ms) : record.offset >= Number(offset);
    const found = this.rows.findLast(({ record }) => isBehind(record));
    const isMissing = offset !== null && found?.record.offset !== Number(offset);
    const why = 'This record no longer exists, or there never was one at offset ' + offset + '.';
    show(this.missing, isMissing && h('p', { class: 'note' }, why));
    if (!found || isMissing) return;
    found.row.classList.add('here');
    if (offset !== null) this.open(found.record, found.row);
    found.row.scrollIntoView({ block: 'center' });
  }

  // --- Rendering

  /** @param {LogRecord[]} records newest first, like the rows @param {number} at @param {boolean} areNew */
  insert(records, at, areNew) {
    const added = records.map((record) => ({ record, row: this.makeRow(record, areNew) }));
    const next = this.rows[at]?.row ?? null;
    for (const { row } of added) this.body.insertBefore(row, next);
    this.rows.splice(at, 0, ...added);
  }

  // Whether the user appears to be reading, in which case the rows must not move.
  isRead() {
    const isSelecting = getSelection()?.isCollapsed === false;
    return this.opened || isSelecting || $('main').scrollTop > 40 || Date.now() - this.pointed < 1500;
  }

  /** @param {boolean} isWanted show the held-back records even if the user is reading */
  release(isWanted) {
    if (this.waiting.length > 0 && (isWanted || !this.isRead())) {
      if (this.waiting.length + this.rows.length > kMaxRows || this.left.newer > kMaxWaiting) {
        this.seen = ''; // too many rows: reload only the newest; older ones load on scrolling
      } else this.insert(this.waiting, 0, true);
      this.waiting = [];
      this.wake();
    }
    const count = this.waiting.length;
    const read = () => {
      this.release(true);
      $('main').scrollTo(0, 0);
    };
    const text = several(count, 'new record') + (count >= kMaxWaiting ? ' or more' : '');
    if (!this.hasPlace) show(this.news, count > 0 && button(text, read, { class: 'go' }));
  }

  showRest() {
    const { older, newer, searched } = this.left;
    const isEmpty = this.rows.length === 0 && this.waiting.length === 0;
    const bound = atMost(this.name);
    const progress = 'Searched ' + several(searched, 'record');
    const left = older + (this.hasPlace ? newer : 0);
    const where = this.query.partition === null ? '' : ' in partition ' + this.query.partition;
    const nothing = ` and found nothing${where}.` + (this.query.key ? ' Keys are case-sensitive.' : '');
    const text = this.isFiltered
      ? progress + (left > 0 ? `, ${bound}${digits(left)} are left.` : isEmpty ? nothing : '.')
      : older > 0
        ? 'More…'
        : isEmpty && `No records${where} yet.`;
    show(this.rest, text);
    if (!this.hasPlace) return;
    const read = () => {
      this.wantsNewer = true;
      this.wake();
    };
    show(this.news, newer > 0 && button(bound + digits(newer) + ' newer', read));
  }

  /** @param {LogRecord} record @param {boolean} isNew */
  makeRow(record, isNew) {
    const row = h(
      'tr',
      { class: isNew ? 'row new' : 'row', tabindex: 0, 'aria-expanded': 'false' },
      h('td', { class: 'time num dim', title: dayAndTime(record.timestamp_ms) }, clock(record.timestamp_ms)),
      this.name === '' && h('td', { class: 'topic' }, visible(record.topic)),
      h('td', { class: 'offset num dim' }, record.partition + ':' + record.offset),
      h('td', { class: 'key text' }, brief(record.key, this.search, record.key_bytes)),
      h('td', { class: 'value text' }, record.cut ? '…' : '', brief(record.value, this.search, record.value_bytes)),
    );
    const toggle = () => {
      const isOpen = this.opened?.row === row;
      this.close();
      if (!isOpen) this.open(record, row);
    };
    row.addEventListener('click', () => {
      if (getSelection()?.isCollapsed !== false) toggle();
    });
    row.addEventListener('keydown', (event) => {
      if (event.key === 'Enter') toggle();
      if (event.key === 'Escape') this.close();
      const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
      if (step === undefined) return;
      event.preventDefault();
      const next = this.rows[this.rows.findIndex((each) => each.row === row) + step];
      if (next) next.row.focus();
      else if (step < 0) this.form.querySelector('input')?.focus();
    });
    return row;
  }

  /** @param {LogRecord} record @param {HTMLElement} row */
  open(record, row) {
    const readers = h('div', { class: 'groups' });
    const cell = h('td', { colspan: this.columns.length }, this.describe(record, readers));
    const detail = h('tr', { class: 'detail' }, cell);
    row.after(detail);
    row.setAttribute('aria-expanded', 'true');
    this.opened = { record, row, detail, readers, jobs: new Map() };
    void refresh(); // fetch the groups that consume its topic
    if (record.cut === undefined) return;
    const { topic, partition, offset } = record;
    ask('records', { topic, partition, offset, whole: '1' })
      .then((/** @type {Answer} */ { records: [all] }) => {
        if (all?.offset === offset) cell.replaceChildren(h('div', {}, this.describe(all, readers)));
      })
      .catch((error) => cell.prepend(h('p', { class: 'note' }, 'Cannot load the whole record: ', reasonOf(error))));
  }

  // An offset does not tell whether a queue has finished a job, so this asks for its state.
  async showReaders() {
    const { opened } = this;
    if (!opened) return;
    const { topic, partition, offset } = opened.record;
    for (const { name, queue } of log.topic?.name === topic ? log.topic.groups : []) {
      if (!queue) continue;
      const job = await ask('job', { group: name, topic, id: partition + ':' + offset }).catch(() => ({ state: 'unknown' }));
      opened.jobs.set(name, job.state);
    }
    show(opened.readers, ...showReadersOf(opened.record, opened.jobs));
  }

  close() {
    this.opened?.detail.remove();
    this.opened?.row.setAttribute('aria-expanded', 'false');
    this.opened = undefined;
    this.release(false);
  }

  /** @param {LogRecord} record @param {HTMLElement} readers @returns {Parts[]} */
  describe(record, readers) {
    const { topic, partition, offset, key } = record;
    const itself = link('topic', topic, { partition, offset });
    const copy = (/** @type {string} */ name, /** @type {() => string} */ text) => {
      const copied = () => show(node, name + ' ✓');
      const node = button(name, () => void navigator.clipboard.writeText(text()).then(copied, (error) => show(node, reasonOf(error))));
      return navigator.clipboard && node;
    };
    const full = (/** @type {Bytes} */ bytes) => (typeof bytes === 'string' && bytes.length > 400 ? whole(bytes) : brief(bytes, this.search));
    const headers = record.headers.map(([name, value]) => h('tr', {}, h('td', { class: 'text dim' }, brief(name)), h('td', { class: 'text' }, full(value))));
    return [
      h('p', { class: 'dim' }, dayAndTime(record.timestamp_ms), ' ', kInZone, ', ', h('a', { href: itself }, visible(topic), ` ${partition}:${offset}`)),
      readers,
      record.cut !== undefined && h('p', { class: 'dim' }, `This is an excerpt, possibly without headers. The value has ${several(record.value_bytes ?? 0, 'byte')}.`),
      key !== null && [h('h2', {}, 'Key'), whole(key)],
      h('h2', {}, 'Value'),
      whole(record.value),
      headers.length > 0 && [h('h2', {}, 'Headers'), h('table', { class: 'headers' }, headers)],
      h(
        'p',
        { class: 'buttons' },
        typeof key === 'string' && key !== '' && button('All records with this key', () => (location.hash = link('topic', this.name, { key }))),
        record.cut === undefined && copy('Copy as JSON', () => JSON.stringify(record)),
        copy('Copy link', () => new URL(itself, location.href).href),
      ),
    ];
  }

  wants() {
    return { topic: this.opened?.record.topic ?? this.name };
  }

  refresh() {
    const topic = log.topic?.name === this.name ? log.topic : undefined;
    const records = topic ? topic.partitions.reduce((sum, [start, end]) => sum + end - start, 0) : log.topics.records;
    const rate = speed(this.name === '' ? 'all' : 'topic ' + this.name);
    const count = (records > 0 ? atMost(this.name) : '') + several(records, 'record');
    const state = count + (rate >= 0.1 ? `, ${digits(Math.round(rate * 10) / 10)} per second` : '');
    show(
      this.head,
      h(
        'div',
        { class: 'title' },
        h('h1', {}, this.name === '' ? 'Everything' : visible(this.name)),
        h('span', { class: 'dim', title: kCountHint }, topic || this.name === '' ? state : whyMissing('topic')),
      ),
      ...(topic ? showPartitions(topic) : []),
    );
    if (!topic && this.name !== '' && !problem) this.clear();
    show(this.pause, this.isLive ? 'Pause' : 'Live');
    this.pause.classList.toggle('go', !this.isLive);
    void this.showReaders();
    if (this.isLive) this.release(false);
  }
}
