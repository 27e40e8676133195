// Draws the partitions of a topic as bars, with a marker at each group's offset.

const kMaxBars = 24;

/** @param {number} i index of the group among the topic's groups */
const groupColor = (i) => ({ '--group': `var(--group-${i % 5})` });

/** @param {Topic} topic @returns {Parts[]} */
function showPartitions(topic) {
  const first = Math.min(...topic.partitions.map(([start]) => start));
  const size = Math.max(1, ...topic.partitions.map(([, end]) => end - first));
  const percent = (/** @type {number} */ offset) => Math.max(0, Math.min(100, (100 * (offset - first)) / size));
  const marks = topic.groups.flatMap((group, i) => group.partitions.map((place) => ({ ...place, group: group.name, i })));
  const marksIn = (/** @type {number} */ partition) => marks.filter((mark) => mark.partition === partition);
  const behind = (/** @type {number} */ partition) => Math.max(0, ...marksIn(partition).map((mark) => mark.behind));
  const span = (/** @type {string} */ kind, /** @type {number} */ from, /** @type {number} */ to) =>
    from < to && h('i', { class: kind, style: { left: percent(from) + '%', width: percent(to) - percent(from) + '%' } });

  let rows = topic.partitions.map(([start, end], partition) => ({ start, end, partition }));
  if (rows.length > kMaxBars) {
    const latest = rows.sort((a, b) => behind(b.partition) - behind(a.partition)).slice(0, kMaxBars);
    rows = latest.sort((a, b) => a.partition - b.partition);
  }
  const bars = rows.flatMap(({ start, end, partition }) => {
    const read = Math.min(end, ...marksIn(partition).map((mark) => Math.max(start, mark.next))); // all groups have read this far
    const go = (/** @type {MouseEvent} */ event) => {
      const box = /** @type {HTMLElement} */ (event.currentTarget).getBoundingClientRect();
      const offset = Math.round(first + ((event.clientX - box.left) / box.width) * size);
      if (start < end) location.hash = link('topic', topic.name, { partition, offset: Math.max(start, Math.min(end - 1, offset)) });
    };
    return [
      h('span', { class: 'num' }, partition),
      h(
        'span',
        { class: 'bar', title: 'Show the records at this offset', onclick: go },
        span('', start, end),
        span('unread', read, end),
        marksIn(partition).map((mark) =>
          h('b', {
            'data-group': mark.group,
            style: { left: percent(mark.next) + '%', ...groupColor(mark.i) },
            title: `${mark.group} reads ${digits(mark.next)} next: ${lateness(mark.behind)}`,
          }),
        ),
      ),
      h('span', { class: 'num' }, digits(start) + ' to ' + digits(end)),
    ];
  });
  const rest = topic.partitions.length - rows.length;
  return [h('div', { class: 'parts' }, bars), rest > 0 && h('p', { class: 'dim' }, `and ${several(rest, 'other partition')}`), showReaders(topic)];
}

/** Returns the legend of the markers. Hovering over a group dims the others. @param {Topic} topic */
function showReaders(topic) {
  const point = (/** @type {string} */ group) => {
    const parts = document.querySelector('.parts');
    parts?.classList.toggle('pointed', group !== '');
    for (const each of parts?.querySelectorAll('b') ?? []) each.classList.toggle('this', each.dataset['group'] === group);
  };
  return h(
    'div',
    { class: 'groups' },
    topic.groups.length === 0 && h('span', { class: 'dim' }, 'No group consumes this topic.'),
    topic.groups.map((group, i) =>
      h(
        'a',
        {
          href: link('group', group.name),
          style: groupColor(i),
          onmouseenter: () => point(group.name),
          onmouseleave: () => point(''),
        },
        visible(group.name),
        ' ',
        h('span', { class: lateClass(group.behind) }, lateness(group.behind)),
      ),
    ),
  );
}

/** Shows the position of each group relative to the record. @param {LogRecord} record @param {Map<string, string>} jobs @returns {Parts[]} */
function showReadersOf(record, jobs) {
  const topic = log.topic?.name === record.topic ? log.topic : undefined;
  return (topic?.groups ?? []).map(({ name, partitions, queue }, i) => {
    const href = link('group', name, queue ? { topic: record.topic, job: record.partition + ':' + record.offset } : {});
    if (queue) return h('a', { href, style: groupColor(i) }, visible(name), ' ', h('span', { class: 'dim' }, 'job: ', jobs.get(name) ?? '…'));
    const next = partitions.find(({ partition }) => partition === record.partition)?.next;
    const before = record.offset - (next ?? 0);
    const isPast = before < 0; // also true if the group started after the record and never read it
    const text =
      next === undefined
        ? 'has no committed offset in this partition'
        : isPast
          ? 'is past it'
          : before === 0
            ? 'reads it next'
            : `has not read it: ${atMost(record.topic)}${several(before, 'record')} ${before === 1 ? 'comes' : 'come'} before it`;
    return h(
      'a',
      { href, style: groupColor(i) },
      visible(name),
      ' ',
      h('span', { class: isPast ? 'dim' : 'late' }, text),
    );
  });
}
