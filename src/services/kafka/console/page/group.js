// The group view, and the dialog that resets a group's offsets.

const kMaxPreviewRows = 100; // maximum rows in the preview table

/** @param {Group} group */
function consumersOf(group) {
  if (group.consumers > 0) return several(group.consumers, 'consumer');
  if (group.active === null) return '';
  return group.active ? 'has active consumers' : 'no active consumers';
}

/** Describes the group's consumers, and when it will catch up at the current rate. @param {Group} group */
function progressOf(group) {
  const growth = speed('group ' + group.name);
  const behind = group.behind ?? 0;
  const isCatchingUp = growth <= -0.1 && group.active !== false && isFalling('group ' + group.name);
  const isMoving = behind > 0 && (growth >= 0.1 || isCatchingUp);
  const when = growth > 0 ? 'falling further behind' : `caught up in ${duration(behind / -growth)}`;
  return [consumersOf(group), isMoving && when].filter(Boolean).join(', ');
}

/** @param {Group} group */
function whyNotMoved(group) {
  if (!log.writable) return 'This console cannot change the log. Start it with --shared, or use eventlog group reset.';
  return group.active && 'Stop the consumers of this group before you move it.';
}

/** @param {Runner} runner */
function showStuck({ kind, state, since_ms, error, records }) {
  const how = ['closed', 'lost'].includes(state) ? 'no process runs it' : `${state} since ${clock(since_ms)}`;
  const places = records.map(({ topic, partition, offset, tries }) => {
    const place =
      kind === 'view'
        ? h('a', { href: link('store', topic, { before: offset + 1 }) }, `position ${offset} of `, visible(topic))
        : partition < 0
          ? [`row ${offset} for `, visible(topic)]
          : h('a', { href: link('topic', topic, { partition, offset }) }, visible(topic), ` ${partition}:${offset}`);
    return h('p', {}, place, `, attempt ${digits(tries)}`);
  });
  return h('div', { class: 'note stuck' }, h('p', {}, `This ${kind} is stuck: ${how}.`), places, error !== '' && h('pre', {}, visible(error)));
}

/** @implements {View} */
class GroupView {
  /** @param {string} name @param {URLSearchParams} wanted */
  constructor(name, wanted) {
    this.name = name;
    this.wanted = wanted;
    this.summary = h('div');
    /** @type {Map<string, JobList>} by topic */
    this.jobs = new Map();
    $('main').replaceChildren(this.summary);
    this.refresh();
  }

  stop() {}

  wants() {
    return { group: this.name };
  }

  /** Shows a job list for each topic of these partitions. @param {Place[]} partitions */
  refreshJobs(partitions) {
    const topics = new Set(partitions.map(({ topic }) => topic));
    for (const [topic, list] of this.jobs) {
      if (topics.has(topic)) continue;
      list.node.remove();
      this.jobs.delete(topic);
    }
    for (const topic of topics) {
      const list = this.jobs.get(topic) ?? new JobList(this.name, topic, this.wanted.get('topic') === topic ? this.wanted : new URLSearchParams());
      if (!this.jobs.has(topic)) $('main').append(list.node);
      this.jobs.set(topic, list);
      list.refresh();
    }
  }

  refresh() {
    const group = log.group;
    this.refreshJobs(group?.name === this.name && group.queue ? group.partitions : []);
    const stuck = log.stuck.filter(({ name }) => name === this.name).map(showStuck);
    if (group?.name !== this.name) {
      return show(this.summary, h('h1', {}, visible(this.name)), stuck.length > 0 ? stuck : h('p', { class: 'dim' }, whyMissing('group')));
    }
    const lost = group.partitions.reduce((sum, place) => sum + (place.lost ?? 0), 0);
    const rows = group.partitions.map(({ topic, partition, next, behind, consumer }) => {
      const exists = behind >= 0; // false for positions in another system, which a relay stores as group offsets
      const place = link('topic', topic, { partition, offset: next });
      return h(
        'tr',
        {},
        h('td', {}, exists ? h('a', { href: link('topic', topic) }, visible(topic)) : visible(topic)),
        h('td', { class: 'num' }, partition),
        h('td', { class: 'num' }, next === null ? '–' : behind > 0 ? h('a', { href: place }, digits(next)) : digits(next)),
        h('td', { class: 'num ' + lateClass(behind) }, next === null ? '–' : exists ? digits(behind) : 'not in this log'),
        h('td', { class: 'dim' }, group.active === null ? 'unknown' : visible(consumer)),
      );
    });
    const why = whyNotMoved(group);
    const isLeft = group.active === false && lateClass(group.behind);
    show(
      this.summary,
      h(
        'div',
        { class: 'title' },
        h('h1', {}, visible(group.name)),
        group.dead !== undefined && h('span', {}, deadCount(group.dead)),
        h('span', { class: lateClass(group.behind) }, group.queue && group.behind === 0 ? 'no unfinished jobs' : lateness(group.behind)),
        h('span', { class: isLeft || 'dim' }, progressOf(group)),
      ),
      stuck,
      lost > 0 && h('p', { class: 'note' }, `Deleted before this group read them: ${atMost()}${several(lost, 'record')}.`),
      table(['topic', 'partition', 'next record', 'behind', 'consumer'], rows),
      !group.queue &&
        h('p', { class: 'buttons' }, button('Move offsets…', () => log.group && moveGroup(log.group), { disabled: Boolean(why) }), h('span', { class: 'dim' }, why)),
    );
  }
}

/** @param {string[]} heads column headings; all but the first and last are numeric @param {HTMLElement[]} rows */
function table(heads, rows) {
  const cells = heads.map((text, i) => h('th', { class: i > 0 && i < heads.length - 1 && 'num' }, text));
  return h('table', { class: 'places' }, h('thead', {}, h('tr', {}, cells)), h('tbody', {}, rows));
}

/** @param {[number, number | null, number][]} plan partition, current offset and new offset @param {Place[]} places */
function showPlan(plan, places) {
  const changes = plan.filter(([, from, to]) => from !== to);
  const rows = changes.slice(0, kMaxPreviewRows).map(([partition, from, to]) => {
    const next = (from ?? 0) + (places.find((place) => place.partition === partition)?.lost ?? 0);
    const effect =
      from === null
        ? 'no committed offset yet'
        : to < next
          ? atMost() + several(next - to, 'record') + ' read again'
          : atMost() + several(to - next, 'record') + ' skipped';
    const cells = [partition, from === null ? '–' : digits(from), digits(to), effect];
    return h('tr', {}, cells.map((text, i) => h('td', { class: i < 3 && 'num' }, text)));
  });
  const rest = changes.length - rows.length;
  return [
    changes.length > 0 && table(['partition', 'current offset', 'new offset', ''], rows),
    rest > 0 && h('p', { class: 'dim' }, `and ${several(rest, 'other partition')}`),
    changes.length === 0 && h('p', { class: 'dim' }, 'The group is already at these offsets.'),
  ];
}

/** Opens the dialog that previews and then applies an offset reset. @param {Group} group */
function moveGroup(group) {
  const dialog = /** @type {HTMLDialogElement} */ ($('ask'));
  const topics = new Set(group.partitions.filter(({ behind }) => behind >= 0).map(({ topic }) => topic));
  /** @type {[number, number | null, number][]} */
  let plan = [];
  let asked = 0;
  const result = h('div', { class: 'plan', role: 'status' });
  const refuse = (/** @type {unknown} */ error) => show(result, h('p', { class: 'note' }, reasonOf(error)));
  const fields = () => /** @type {Record<string, string>} */ (Object.fromEntries([...new FormData(form)]));

  const preview = async () => {
    const mine = ++asked;
    const { topic, to, value: text } = fields();
    const value = to === 'time' ? Date.parse(text ?? '') : Number(text);
    done.disabled = true;
    if (!which.hidden && (text === '' || Number.isNaN(value))) return show(result);
    if (value < 0 && to !== 'time') return show(result, h('p', { class: 'note' }, 'The number must not be negative.'));
    const what = { group: group.name, topic, to, value: which.hidden ? 0 : value };
    const { partitions } = await ask('plan', {}, JSON.stringify(what));
    if (mine !== asked) return; // superseded by a newer request
    plan = partitions;
    show(result, ...showPlan(plan, group.partitions.filter((place) => place.topic === topic)));
    done.disabled = plan.every(([, from, next]) => from === next);
  };
  const choose = () => {
    const kinds = { newest: ['number', '100'], offset: ['number', '0'], time: ['datetime-local', ''] };
    const [type, value] = kinds[/** @type {keyof typeof kinds} */ (fields()['to'])] ?? [];
    which.hidden = type === undefined;
    which.type = type ?? 'text';
    which.value = value ?? '';
    preview().catch(refuse);
  };
  const move = () => {
    done.disabled = true;
    const what = { group: group.name, topic: fields()['topic'], partitions: plan };
    ask('move', {}, JSON.stringify(what))
      .then(() => form.isConnected && dialog.close())
      .then(refresh)
      .catch((error) => {
        refuse(error);
        done.disabled = false;
      });
  };

  const which = h('input', { name: 'value', 'aria-label': 'Value', min: 0, step: 1, hidden: true, oninput: () => preview().catch(refuse) });
  const done = button('Move', move, { class: 'go', disabled: true });
  const places = { beginning: 'the beginning', end: 'the end', newest: 'the newest records', offset: 'an offset', time: 'a time ' + kInZone };
  const form = h(
    'form',
    { onsubmit: (/** @type {Event} */ event) => event.preventDefault() },
    h('h1', {}, 'Move ', visible(group.name)),
    h(
      'div',
      { class: 'fields' },
      'In',
      h('select', { name: 'topic', 'aria-label': 'Topic', onchange: () => preview().catch(refuse) }, [...topics].map((topic) => h('option', {}, topic))),
      'to',
      h('select', { name: 'to', 'aria-label': 'Target position', onchange: choose }, Object.entries(places).map(([value, text]) => h('option', { value }, text))),
      which,
    ),
    result,
    h('p', { class: 'buttons' }, done, button('Cancel', () => dialog.close())),
  );
  dialog.replaceChildren(form);
  dialog.showModal();
  choose();
}
