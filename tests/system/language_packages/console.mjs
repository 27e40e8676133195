// console.mjs TOOL CHROMIUM KCAT [FOLDER]: tests the console in a browser, on a sample shop log. With FOLDER it saves
// screenshots there, which are the source of those in docs/.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer, request as ask } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Page } from './browser.mjs';

const [tool = '', chromium = '', kcat = '', pictures] = process.argv.slice(2);
const folder = mkdtempSync(join(tmpdir(), 'eventlog-console-'));

/** @param {string[]} args @param {string} [input] */
function run(args, input = '') {
  const done = spawnSync(tool, args, { cwd: folder, input, encoding: 'utf8' });
  assert.equal(done.status, 0, args.join(' ') + done.stderr);
}

/** @param {string} topic @param {object[]} records @param {string[]} options */
const produce = (topic, records, ...options) =>
  run(['produce', 'shop', topic, '--json', ...options], records.map((record) => JSON.stringify(record)).join('\n'));

// --- The sample log. Its records are from the last hour, and shipping is stuck in one partition.

const goods = ['tea', 'coffee', 'cups', 'sugar', 'kettle'];
const orders = Array.from({ length: 1200 }, (_, i) => {
  const kind = ['OrderPlaced', 'OrderPaid', 'OrderShipped'][i % 3];
  const number = 1000 + Math.floor(i / 3);
  return {
    key: 'order-' + number,
    value: JSON.stringify({ event: kind, sku: goods[number % 5], quantity: (number % 7) + 1, customer: 10 ** 16 + 7 * number }),
    timestamp: Date.now() - (1200 - i) * 3000,
    headers: { source: 'web-' + ((number % 2) + 1) },
  };
});
run(['topic', 'create', 'shop', 'orders', '--partitions', '4']);
produce('orders', orders);
produce(
  'payments',
  orders.filter((_, i) => i % 3 === 1).map((order) => ({ ...order, value: 'paid by card' })),
);
for (const partition of ['0', '1', '2', '3']) {
  const read = (/** @type {string} */ group, /** @type {number} */ most) =>
    run(['consume', 'shop', 'orders', '--group', group, '--partition', partition, '--max', String(most)]);
  read('billing', 1000);
  read('shipping', partition === '3' ? 90 : 1000);
  read('statistics', 150 + 20 * Number(partition));
}

const days = 24 * 3600 * 1000;
produce('payments', [
  { key: 'refund', value: String.raw`{"customer": "Zo\u00eb M\u00fcller"}`, timestamp: Date.now() - 3 * days },
  { key: 'receipt', value: { base64: Buffer.alloc(5120, 255).toString('base64') }, timestamp: Date.now() - 3 * days },
]);

const hostile = [
  '<script>document.title = "owned"</script>',
  '<img src=x onerror="document.title = `owned`">',
  '"><svg onload=alert(1)>',
  '</script></style></title><h1>big</h1>',
  'javascript:alert(1)',
  '\u001b[2J\u001b[31mred alert',
  'invoice\u202efdp.exe',
  'pay\u200bpal',
  'a\0b\u0007c',
  'x'.repeat(300_000),
  '\u200b'.repeat(300_000),
  '['.repeat(50_000) + ']'.repeat(50_000),
  '{"__proto__": {"polluted": true}, "n": 12345678901234567890}',
  { base64: Buffer.from([0, 255, 254, 60, 98, 62]).toString('base64') },
  null,
  '',
];
produce('uploads', hostile.map((value, i) => ({ key: `<b>${i}</b>`, value, headers: { '<i>name</i>': '<u>value</u>' } })));

// --- Functions that run in the page and read what it shows.

const rows = () => [...document.querySelectorAll('tr.row')].map((row) => /** @type {HTMLElement} */ (row).innerText);
const text = (/** @type {string} */ selector) => /** @type {HTMLElement | null} */ (document.querySelector(selector))?.innerText ?? '';
const has = (/** @type {string} */ selector, /** @type {string} */ wanted) =>
  /** @type {HTMLElement | null} */ (document.querySelector(selector))?.innerText.includes(wanted);

const server = spawn(tool, ['serve', 'shop', '--console', '--listen', '127.0.0.1:0'], { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] });
const address = String((await once(server.stdout, 'data'))[0]).trim();
const page = new Page(chromium, `http://${address}/`);

/** @param {string} order */
const place = (order) => spawnSync(kcat, ['-b', address, '-P', '-t', 'orders', '-p', '1', '-K:'], { input: `${order}:{"event":"OrderPlaced"}\n` });
/** @param {string} name */
const picture = async (name) => pictures && (await page.takePicture(join(pictures, name + '.png')));
/** @param {string} fact @param {() => Promise<void>} check */
const test = async (fact, check) => {
  console.log(fact);
  await check();
  assert.deepEqual(page.problems, []);
};

try {
  await page.start();

  await test('the console opens with the newest records of all topics', async () => {
    await page.open('');
    await page.until(() => document.querySelectorAll('tr.row').length >= 50);
    assert.match((await page.run(rows))[0] ?? '', /uploads/);
    assert.match(await page.run(text, '#list'), /Topics 3[\s\S]*orders[\s\S]*1,200[\s\S]*Groups 3[\s\S]*shipping/);
  });

  await test('scrolling down loads older records', async () => {
    await page.open('#/topic/orders');
    await page.until(has, 'h1', 'orders');
    for (let loaded = 0; loaded < 1200; ) {
      loaded = await page.until((before) => {
        void document.querySelector('#main')?.scrollTo(0, 1e6);
        const count = document.querySelectorAll('tr.row').length;
        return count > before ? count : 0;
      }, loaded);
    }
    const offsets = (await page.run(rows)).map((row) => row.split('\t')[1]);
    assert.equal(offsets.length, 1200);
    assert.equal(new Set(offsets).size, 1200);
  });

  await test('new records appear live', async () => {
    await page.open('#/');
    await page.until(has, 'h1', 'Everything');
    await page.until(() => document.querySelectorAll('tr.row').length >= 50);
    place('order-live-1');
    await page.until(has, 'tr.row', 'order-live-1');
    await picture('live');
  });

  await test('new records do not move an open record', async () => {
    await page.click('tr.row:nth-child(3)');
    await page.until(has, '.detail', 'Value');
    place('order-live-2');
    await page.until(has, '.news', '1 new record');
    assert.doesNotMatch((await page.run(rows))[0] ?? '', /order-live-2/);
    await page.click('.news button');
    await page.until(has, 'tr.row', 'order-live-2');
  });

  await test('a click works if the list of topics changes while the button is pressed', async () => {
    await page.open('#/topic/orders');
    await page.until(has, '.title', '1,202 records');
    await page.click('nav a[href="#/topic/payments"]', async () => {
      place('order-live-3');
      await page.until(has, '.title', '1,203 records');
    });
    await page.until(has, 'h1', 'payments');
    await page.until(has, 'nav a[href="#/topic/orders"]', '1,203');
  });

  await test('search finds an order and shows which groups have read it', async () => {
    await page.open('#/');
    await page.until(has, 'h1', 'Everything');
    await page.click('input[name=search]');
    await page.type('order-1389');
    await page.until(has, '.rest', 'Searched');
    await page.until(() => document.querySelectorAll('tr.row').length >= 3);
    assert.ok((await page.run(rows)).every((row) => row.includes('order-1389')));
    await page.click('tr.row');
    await page.until(has, '.detail .groups', 'billing is past it');
    await page.until(has, '.detail .groups', 'shipping has not read it');
    await picture('order');
  });

  await test('search finds an older record by a name with an umlaut', async () => {
    await page.open('#/topic/payments');
    await page.until(has, 'h1', 'payments');
    await page.click('input[name=search]');
    await page.type('MÜLLER');
    await page.until(has, 'tr.row mark', String.raw`M\u00fcller`);
    await page.until(has, '.rest', 'Searched');
    assert.match(await page.run(text, 'th.time'), /^time in \w+/);
    assert.match(await page.run(text, 'td.time'), /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d$/);
    assert.ok(await page.run(() => [...document.querySelectorAll('td.time')].every((cell) => cell.scrollWidth <= cell.clientWidth)));
    await picture('found');
  });

  await test('arrow keys move between the search field and the records', async () => {
    await page.press('ArrowDown');
    await page.press('Enter');
    await page.until(has, 'tr.row:focus + .detail', 'Zo\\u00eb');
    await page.press('ArrowUp');
    assert.ok(await page.run(() => document.activeElement?.matches('input[name=search]')));
  });

  await test('a long value shows its full size', async () => {
    await page.open('#/topic/payments?key=receipt');
    await page.until(has, 'tr.row .value', '5,120 bytes');
  });

  await test('a bar shows the position of each group', async () => {
    await page.open('#/topic/orders');
    await page.until(() => document.querySelectorAll('.bar b').length === 12);
    assert.match(await page.run(text, '.groups'), /billing .*shipping \d+ behind.*statistics/s);
    await picture('partitions');
    await page.click('.parts > .bar');
    await page.until(() => document.querySelector('tr.here + tr.detail'));
    assert.match(await page.run(() => location.hash), /partition=0&offset=\d+/);
  });

  await test('resetting a group previews the effect first', async () => {
    await page.open('#/group/billing');
    await page.until(has, '.title', 'billing');
    await page.click('#main .buttons button');
    await page.until(has, '.plan', 'again');
    await picture('move');
    assert.match(await page.run(text, '.title'), /billing3 behind/);
    await page.click('#ask button.go');
    await page.until(has, '.title', '1,203 behind');
  });

  await test('a group page shows member assignments before any commit', async () => {
    const client = spawn(kcat, ['-b', address, '-G', 'newcomer', '-X', 'enable.auto.commit=false', 'payments'], { stdio: 'ignore' });
    try {
      await page.open('#/group/newcomer');
      await page.until(has, '#main', 'rdkafka-');
      assert.match(await page.run(text, '#main'), /no commits[\s\S]*1 consumer[\s\S]*payments\t0\t–/);
      await picture('newcomer');
    } finally {
      client.kill();
      await once(client, 'exit');
    }
  });

  await test('the read-only console works while another process has the log open', async () => {
    const viewer = spawn(tool, ['console', 'shop'], { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] });
    const other = new Page(chromium, String((await once(viewer.stdout, 'data'))[0]).trim());
    try {
      await other.start();
      await other.open('#/topic/orders');
      await other.until(has, 'tr.row', 'order-live-3');
      place('order-beside');
      await other.until(has, 'tr.row', 'order-beside');
      await other.open('#/group/shipping');
      await other.until(has, '#main .buttons', 'This console cannot change the log');
      assert.equal(await other.run(() => document.querySelectorAll('#main .buttons button:enabled').length), 0);
      assert.doesNotMatch(await other.run(text, '#main'), /no active consumers/);
      assert.deepEqual(other.problems, []);
    } finally {
      await other.close();
      viewer.kill();
      await once(viewer, 'exit');
    }
  });

  await test('the console works behind a reverse proxy with a path prefix', async () => {
    const proxy = createServer((request, response) => {
      const path = request.url?.replace('/shop/', '/') ?? '';
      const headers = { ...request.headers, host: address }; // as nginx does by default
      const passed = ask(`http://${address}${path}`, { method: request.method ?? '', headers }, (answer) => {
        response.writeHead(answer.statusCode ?? 0, answer.headers);
        answer.pipe(response);
      });
      passed.on('error', () => response.destroy()); // the page or the server was closed
      request.pipe(passed);
    });
    await once(proxy.listen(0, '127.0.0.1'), 'listening');
    const { port } = /** @type {import('node:net').AddressInfo} */ (proxy.address());
    const other = new Page(chromium, `http://127.0.0.1:${port}/shop/`);
    try {
      await other.start();
      await other.open('#/topic/orders');
      await other.until(has, 'tr.row', 'order-beside');
      assert.deepEqual(other.problems, []);
    } finally {
      await other.close();
      proxy.closeAllConnections();
      proxy.close();
    }
  });

  await test('malicious records are rendered as text', async () => {
    await page.open('#/topic/uploads');
    await page.until(() => document.querySelectorAll('tr.row').length === 16);
    for (let i = 1; i <= 16; ++i) {
      await page.run((number) => /** @type {HTMLElement} */ (document.querySelectorAll('tr.row')[number - 1]).click(), i);
      await page.until(has, '.detail', 'Headers');
    }
    assert.equal(await page.run(() => document.title), 'uploads – eventlog');
    assert.equal(await page.run(() => document.querySelectorAll('.records :is(script, img, svg, b, i, u, style)').length), 0);
    assert.match((await page.run(rows)).join('\n'), /invoiceU\+202Efdp\.exe/);
    await picture('hostile');
  });

  await test('the count of a compacted topic is labelled as an upper bound', async () => {
    run(['produce', 'state', 'prices', '--key-delimiter', ':', '--config', 'cleanup.policy=compact'], 'k:1\nk:2\nk:3\n');
    run(['maintain', 'state', '--compact']);
    const second = spawn(tool, ['serve', 'state', '--console', '--listen', '127.0.0.1:0'], { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] });
    const other = new Page(chromium, `http://${String((await once(second.stdout, 'data'))[0]).trim()}/`);
    try {
      await other.start();
      await other.open('#/topic/prices');
      await other.until(has, '.title', 'at most 3 records');
      await other.until(has, 'nav a[href="#/topic/prices"]', '≤ 3');
    } finally {
      await other.close();
      second.kill();
      await once(second, 'exit');
    }
  });

  await test('the jobs of a queue can be paged, described, cancelled, purged, retried and discarded', async () => {
    const jobs = [...Array(60).fill({ value: 'now' }), { value: 'later', timestamp: Date.now() + 3 * days }];
    run(['produce', 'work', 'mails', '--json'], jobs.map((job) => JSON.stringify(job)).join('\n'));
    const list = ['queue', 'jobs', 'work', 'mailer', '--topic', 'mails', '--json'];
    const [{ id }] = JSON.parse(spawnSync(tool, list, { cwd: folder, encoding: 'utf8' }).stdout);
    run(['queue', 'cancel', 'work', 'mailer', id, '--topic', 'mails']);
    const origin = { topic: 'mails', partition: '0', group: 'mailer', message: '<b>no route</b>', details: '<i>line 7</i>' };
    const letters = [1, 2, 3].map((offset) => {
      const fields = Object.entries({ ...origin, offset: String(offset) });
      return { value: 'now', headers: Object.fromEntries(fields.map(([name, value]) => [`__dlq.errors.${name}`, value])) };
    });
    run(['produce', 'work', 'mailer.dead-letters', '--json'], letters.map((letter) => JSON.stringify(letter)).join('\n'));
    const second = spawn(tool, ['serve', 'work', '--console', '--listen', '127.0.0.1:0'], { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] });
    const other = new Page(chromium, `http://${String((await once(second.stdout, 'data'))[0]).trim()}/`);
    try {
      await other.start();
      await other.open('#/group/mailer');
      await other.until(has, '.counts', '1 delayed, 59 waiting, 0 running');
      await other.click('.jobs .next');
      await other.until(has, '.jobs tbody', 'delayed');
      if (pictures) await other.takePicture(join(pictures, 'jobs.png'));
      await other.click('.jobs input');
      await other.type(id);
      await other.until(has, 'dialog[open]', '0:0: finished');
      await other.click('dialog[open] button');
      await other.click('.jobs .cancel');
      await other.until(has, 'dialog[open]', '(now) will never be delivered');
      await other.click('dialog[open] .go');
      await other.until(has, '.counts', '58 waiting');
      await other.click('.jobs .purge');
      await other.until(has, 'dialog[open]', 'currently 59 jobs');
      await other.click('dialog[open] .go');
      await other.until(has, '.counts', '0 delayed, 0 waiting');
      await other.run(() => {
        const state = /** @type {HTMLSelectElement} */ (document.querySelector('.jobs select'));
        state.value = 'dead';
        state.dispatchEvent(new Event('change'));
      });
      await other.until(has, '.jobs tbody', '<b>no route</b>');
      await other.click('.jobs .details');
      await other.until(has, 'dialog[open]', '<i>line 7</i>');
      await other.click('dialog[open] .buttons button');
      await other.click('.jobs tbody .retry');
      await other.click('dialog[open] .go');
      await other.until(has, '.counts', '2 dead');
      await other.click('.jobs .buttons .discard');
      await other.click('dialog[open] .go');
      await other.until(has, '.counts', '0 dead');
      assert.deepEqual(other.problems, []);
    } finally {
      await other.close();
      second.kill();
      await once(second, 'exit');
    }
  });

  await test('an event store can be searched, listed and erased, and its HTML stays text', async () => {
    const html = String(hostile[1]);
    const events = Array.from({ length: 60 }, (_, i) => ({ stream: `order-${i}`, type: 'Placed', tags: [`customer:${i % 2}`], data: { i } }));
    const marked = { stream: html, type: html, tags: [html], data: html + 'x'.repeat(2000) + 'the end', metadata: { [html]: html }, command_id: html };
    run(['events', 'import', 'sourced', 'orders'], [...events, marked].map((event) => JSON.stringify(event)).join('\n'));
    run(['group', 'reset', 'sourced', 'sales', '--topic', 'orders', '--to', '50']);
    const second = spawn(tool, ['serve', 'sourced', '--console', '--listen', '127.0.0.1:0'], { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] });
    const other = new Page(chromium, `http://${String((await once(second.stdout, 'data'))[0]).trim()}/`);
    const hasNoImage = async () => assert.equal(await other.run(() => document.querySelectorAll('img').length), 0);
    try {
      await other.start();
      await other.open('#/');
      await other.click('nav a[href="#/store/orders"]');
      await other.until(has, '.store tbody', html);
      if (pictures) await other.takePicture(join(pictures, 'store.png'));
      await other.click('.store .details');
      await other.until(has, 'dialog[open]', 'the end');
      await hasNoImage();
      await other.click('dialog[open] .buttons button');
      await other.click('.store .next');
      await other.until(has, '.store tbody', '{"i":0}');
      for (const tab of ['streams', 'types', 'tags']) {
        await other.open('#/store/orders?tab=' + tab);
        await other.until(has, '.store thead', tab.slice(0, -1) + '\tevents');
        await other.until(has, '.store tbody', html);
        await hasNoImage();
      }
      await other.click('.store tbody a');
      await other.click('.store .erase');
      await other.until(has, 'dialog[open]', `with the tag ${html}, currently 1,`);
      await other.click('dialog[open] .go');
      await other.until(has, '.store', 'none');
      await other.open('#/store/orders?tab=erasures');
      await other.until(has, '.store tbody', 'finished');
      await hasNoImage();
      await other.open('#/store/orders?tab=projections');
      await other.until(has, '.store tbody', 'at most 14 behind');
      assert.deepEqual(other.problems, []);
    } finally {
      await other.close();
      second.kill();
      await once(second, 'exit');
    }
  });

  await test('the console fits a phone screen', async () => {
    await page.resize(390, 800);
    for (const [hash, title] of Object.entries({ '#/': 'Everything', '#/topic/orders': 'orders', '#/group/shipping': 'shipping' })) {
      await page.open(hash);
      await page.until(has, 'h1', title);
      await page.until(() => document.querySelector('main table td'));
      assert.ok(await page.run(() => document.documentElement.scrollWidth <= 390 && (document.querySelector('main')?.scrollWidth ?? 0) <= 390));
    }
    await picture('phone-group');
    await page.click('#menu');
    await page.click('nav a[href="#/topic/orders"]');
    await page.until(has, 'h1', 'orders');
    await page.until(() => document.querySelector('tr.row'));
    await picture('phone');
  });

  await test('the console follows the dark color scheme preference', async () => {
    await page.resize(1280, 800);
    await page.prefer('dark');
    const [red = 255] = (await page.run(() => getComputedStyle(document.body).backgroundColor)).match(/\d+/g)?.map(Number) ?? [];
    assert.ok(red < 60);
    await picture('dark');
  });
} finally {
  await page.close();
  server.kill();
  await once(server, 'exit');
  rmSync(folder, { recursive: true });
}
