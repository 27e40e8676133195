// The view of an event store: its events, names, projections and erasures.

/**
 * @typedef {{ position: number, time_ms: number, stream: Bytes, type: Bytes, schema_version: number, command_id: Bytes,
 *   data: Bytes, data_bytes: number, tags: Bytes[], metadata: [Bytes, Bytes][] }} StoredEvent
 * @typedef {{ stream?: Bytes, tag?: Bytes, position: number, time_ms: number, deadline_ms: number, state: string }} Erasure
 * @typedef {{ head: number, unfinished_erasures: number, overdue_erasures: number, erasures: Erasure[], more: boolean, writable: boolean,
 *   subscriptions: { name: string, checkpoint: number, lag: number }[] }} Store
 */

const kStoreTabs = ['events', 'streams', 'types', 'tags', 'projections', 'erasures'];

/** @implements {View} */
class StoreView {
  /** @param {string} name @param {URLSearchParams} wanted */
  constructor(name, wanted) {
    this.name = name;
    this.wanted = Object.fromEntries(wanted);
    this.tab = wanted.get('tab') ?? 'events';
    this.dueAt = 0; // of the next periodic refresh
    this.summary = h('p', { class: 'counts' });
    this.content = h('div', { class: 'store' });
    const tabs = kStoreTabs.map((tab) => (tab === this.tab ? h('b', {}, tab) : h('a', { href: link('store', name, { tab }) }, tab)));
    $('main').replaceChildren(h('h1', {}, visible(name)), this.summary, h('p', { class: 'buttons' }, tabs), this.form(), this.content);
    this.refresh();
  }

  stop() {}

  wants() {
    return {};
  }

  form() {
    const names = this.tab === 'events' ? ['stream', 'tag', 'type'] : ['streams', 'types', 'tags'].includes(this.tab) ? ['prefix'] : [];
    const inputs = names.map((name) => h('input', { name, placeholder: name, 'aria-label': name, value: this.wanted[name] }));
    const onsubmit = (/** @type {Event} */ event) => {
      event.preventDefault();
      location.hash = link('store', this.name, { tab: this.tab, ...Object.fromEntries(inputs.map((input) => [input.name, input.value])) });
    };
    return h('form', { class: 'buttons', onsubmit }, inputs, inputs.length > 0 && h('button', {}, 'Search'));
  }

  refresh() {
    if (performance.now() >= this.dueAt) void this.load();
  }

  async load() {
    const begun = performance.now();
    this.dueAt = Infinity;
    try {
      /** @type {Store} */
      const store = await ask('store', { store: this.name, before: this.tab === 'erasures' ? this.wanted['before'] : null });
      const overdue = store.overdue_erasures > 0 && h('span', { class: 'late' }, `, ${digits(store.overdue_erasures)} overdue`);
      show(this.summary, `head ${digits(store.head)}, ${several(store.unfinished_erasures, 'unfinished erasure')}`, overdue);
      show(this.content, await this.showTab(store));
    } catch (error) {
      show(this.content, h('p', { class: 'note' }, reasonOf(error)));
    }
    // Listing names reads the whole store, so pause for fifty times as long as it took, within a limit.
    this.dueAt = begun + Math.min(50 * (performance.now() - begun), kMaxRefreshPause_ms);
  }

  /** @param {Store} store @returns {Promise<Parts>} */
  async showTab(store) {
    if (this.tab === 'events') return this.showEvents(store.writable);
    if (this.tab === 'projections') {
      const rows = store.subscriptions.map(({ name, checkpoint, lag }) =>
        rowOf(h('a', { href: link('group', name) }, visible(name)), digits(checkpoint), h('span', { class: lateClass(lag), title: 'Counted by positions, some of which hold no event' }, lag > 0 && 'at most ', lateness(lag))),
      );
      return rowsOrNone(['projection', 'checkpoint', 'lag'], rows);
    }
    if (this.tab === 'erasures') {
      const rows = store.erasures.map(({ stream, tag, time_ms, deadline_ms, state }) =>
        rowOf([tag ? 'tag ' : 'stream ', brief(tag ?? stream ?? '')], clock(time_ms), clock(deadline_ms), h('span', { class: state === 'overdue' && 'late' }, state)),
      );
      const older = link('store', this.name, { tab: this.tab, before: store.erasures.at(-1)?.position });
      const next = store.more && h('a', { class: 'next', href: older }, 'Older');
      return [rowsOrNone(['erasure', 'time ' + kInZone, 'deadline', 'state'], rows), h('p', { class: 'buttons' }, next)];
    }
    return this.showNames();
  }

  /** Returns a link to the events that have a name. @param {string} kind @param {Bytes} name @returns {Parts} */
  linkTo(kind, name) {
    if (name === '') return '–';
    return typeof name === 'string' ? h('a', { href: link('store', this.name, { [kind]: name }) }, visible(name)) : brief(name);
  }

  /** @returns {Promise<Parts>} */
  async showNames() {
    const { prefix, after } = this.wanted;
    /** @type {{ names: { name: Bytes, events: number, last_position: number }[], more: boolean }} */
    const { names, more } = await ask('names', { store: this.name, kind: this.tab, prefix, after });
    const kind = this.tab.slice(0, -1);
    const rows = names.map(({ name, events, last_position }) => rowOf(this.linkTo(kind, name), digits(events), digits(last_position)));
    const last = names.findLast(({ name }) => typeof name === 'string')?.name;
    const next = more && h('a', { class: 'next', href: link('store', this.name, { tab: this.tab, prefix, after: last }) }, 'Next page');
    return [rowsOrNone([kind, 'events', 'last position'], rows), h('p', { class: 'buttons' }, next)];
  }

  /** @param {boolean} writable @returns {Promise<Parts>} */
  async showEvents(writable) {
    const { stream, tag, type, before, after, order } = this.wanted;
    const filter = { stream, tag, type };
    /** @type {{ events: StoredEvent[], more: boolean }} */
    const { events, more } = await ask('events', { store: this.name, ...filter, before, after, order });
    const count = stream && (await ask('count', { store: this.name, ...filter })).count;
    const rows = events.map((event) =>
      rowOf(
        button(digits(event.position), () => void this.describe(event.position), { class: 'details' }),
        clock(event.time_ms),
        this.linkTo('stream', event.stream),
        this.linkTo('type', event.type),
        event.tags.map((each) => [this.linkTo('tag', each), ' ']),
        event.command_id === '' ? '–' : brief(event.command_id),
        brief(event.data, undefined, event.data_bytes),
      ),
    );
    const isForward = order === 'oldest';
    const next = link('store', this.name, { ...filter, order, [isForward ? 'after' : 'before']: events.at(-1)?.position });
    const reversed = link('store', this.name, { ...filter, order: isForward ? null : 'oldest' });
    const isErasable = rows.length > 0 && !type && !stream !== !tag;
    return [
      rowsOrNone(['position', 'time ' + kInZone, 'stream', 'type', 'tags', 'command', 'data'], rows),
      h(
        'p',
        { class: 'buttons' },
        count > 0 && several(count, 'event'),
        more && h('a', { class: 'next', href: next }, isForward ? 'Newer' : 'Older'),
        rows.length > 1 && h('a', { class: 'order', href: reversed }, isForward ? 'Newest first' : 'Oldest first'),
        isErasable && button('Erase…', () => void this.erase().catch(fail), { class: 'erase', disabled: !writable }),
        isErasable && !writable && h('span', { class: 'dim' }, 'This console cannot change the log. Use eventlog events erase.'),
      ),
    ];
  }

  /** @param {number} position */
  async describe(position) {
    /** @type {Parts} */
    let parts = h('p', { class: 'note' }, 'This event has been erased.');
    try {
      /** @type {StoredEvent | undefined} */
      const event = (await ask('events', { store: this.name, before: position + 1, whole: 'true' })).events[0];
      if (event?.position === position) {
        parts = [
          h('p', {}, brief(event.type), `, version ${event.schema_version}`, event.command_id !== '' && [', command ', brief(event.command_id)]),
          event.metadata.length > 0 && table(['metadata', 'value'], event.metadata.map(([name, value]) => rowOf(brief(name), brief(value)))),
          whole(event.data),
        ];
      }
    } catch (error) {
      parts = h('p', { class: 'note' }, reasonOf(error));
    }
    openDialog(h('h1', {}, 'Event ' + digits(position)), parts, h('p', { class: 'buttons' }, button('Close', closeDialog)));
  }

  async erase() {
    const { stream, tag } = this.wanted;
    const { count } = await ask('count', { store: this.name, stream, tag });
    const effect = `All events ${tag ? 'with the tag ' + tag : 'of the stream ' + stream}, currently ${digits(count)}, will be removed from the log. This cannot be undone.`;
    confirmChange('Erase', effect, () => ask('erase', { store: this.name, stream, tag }).finally(() => void this.load()));
  }
}

/** @param {Parts[]} cells */
const rowOf = (...cells) => h('tr', {}, cells.map((cell) => h('td', {}, cell)));

/** @param {string[]} heads @param {HTMLElement[]} rows */
const rowsOrNone = (heads, rows) => (rows.length > 0 ? table(heads, rows) : h('p', { class: 'dim' }, 'none'));
