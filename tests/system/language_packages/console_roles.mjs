// console_roles.mjs TOOL CHROMIUM: checks in a browser that the console says what is true, and that its actions do what
// it has previewed, as the owner of a log, as a guest and read-only.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Page } from './browser.mjs';

const [tool = '', chromium = ''] = process.argv.slice(2);
const folder = mkdtempSync(join(tmpdir(), 'eventlog-console-'));

/** @param {string} command @param {object[]} [lines] */
function run(command, lines = []) {
  const input = lines.map((line) => JSON.stringify(line)).join('\n');
  const done = spawnSync(tool, command.split(' '), { cwd: folder, input, encoding: 'utf8' });
  assert.equal(done.status, 0, command + done.stderr);
  return done.stdout;
}

/** Returns the server and its URL. @param {string} command */
async function start(command) {
  const server = spawn(tool, command.split(' '), { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] });
  const url = String((await once(server.stdout, 'data'))[0]).trim();
  const exit = once(server, 'exit');
  return { url, stop: () => (server.kill(), exit) };
}

const has = (/** @type {string} */ selector, /** @type {string} */ wanted) =>
  /** @type {HTMLElement | null} */ (document.querySelector(selector))?.innerText.includes(wanted);
const kOrders = 800;

/** @param {string} log */
function fill(log) {
  const now = Date.now();
  run(`topic create ${log} orders --partitions 4`);
  for (const partition of [0, 1, 2, 3]) {
    // Many records share a timestamp, and every 37th is a year old.
    const time = (/** @type {number} */ i) => (i % 37 === 14 ? now - 3e10 : now - 1e6 + 1000 * Math.floor(i / 40));
    const orders = Array.from({ length: kOrders / 4 }, (_, i) => ({ value: `order ${partition} ${i}`, timestamp: time(i) }));
    run(`produce ${log} orders --json --partition ${partition}`, orders);
  }
  run(`produce ${log} short --json`, Array(30).fill({ value: 'v' }));
  run(`group reset ${log} late --topic short --to 3`);
  run(`topic delete-records ${log} short --before 10`);
  const mail = (/** @type {string} */ to) => ({ value: JSON.stringify([to]), headers: { task: 'send_mail' } });
  run(`produce ${log} mails --json`, [{ ...mail('later'), timestamp: now + 1e9 }, mail('ann'), mail('bob'), mail('eve')]);
  const jobs = JSON.parse(run(`queue jobs ${log} mailer --topic mails --json`));
  run(`queue cancel ${log} mailer ${jobs[1].id} --topic mails`);
  const origin = { topic: 'mails', partition: '0', offset: '1', group: 'mailer', message: 'no route' };
  const headers = Object.fromEntries(Object.entries(origin).map(([name, value]) => ['__dlq.errors.' + name, value]));
  run(`produce ${log} mailer.dead-letters --json`, [{ value: 'dead', headers }]);
  run(`events import ${log} store`, Array.from({ length: 70 }, (_, i) => ({ stream: 'order-' + (i % 10 && 1), type: 'Placed' })));
}

/** Scrolls down a screen at a time, and returns the rows in the order of their appearance. @param {number} count */
async function scrollThrough(count) {
  const main = /** @type {HTMLElement} */ (document.querySelector('main'));
  const seen = new Set();
  for (let idle = 0; seen.size < count && idle < 500; ++idle) {
    const { top, bottom } = main.getBoundingClientRect();
    for (const row of document.querySelectorAll('tr.row')) {
      const box = row.getBoundingClientRect();
      if (box.bottom < top || box.top > bottom || seen.has(row)) continue;
      seen.add(row);
      idle = 0;
    }
    main.scrollBy(0, main.clientHeight / 2);
    await new Promise((wake) => setTimeout(wake, 20));
  }
  return [...seen].map((row) => row.querySelector('.value').innerText);
}

/** @param {Page} page */
async function checkReading(page) {
  await page.open('#/topic/orders');
  await page.until(() => document.querySelectorAll('tr.row').length >= 50);
  const values = await page.run(scrollThrough, kOrders);
  assert.equal(new Set(values).size, kOrders);
  assert.equal(await page.run(() => document.querySelectorAll('tr.row').length), kOrders);
  // The newest record of each partition is a year old, and hides nothing.
  for (const partition of [0, 1, 2, 3]) assert.ok(values.indexOf(`order ${partition} 198`) < 200);

  await page.open('#/topic/orders?contains=order+3+199&time=2000-01-01T00:00');
  await page.until(has, 'tr.row', 'order 3 199');
  await page.open('#/topic/orders?contains=order+3&partition=1');
  await page.until(has, '.rest', 'found nothing in partition 1');
  await page.open('#/topic/short?partition=0&offset=5');
  await page.until(has, 'main', 'This record no longer exists');
  assert.equal(await page.run(() => document.querySelector('.here, .detail')), null);
  await page.open('#/group/late');
  await page.until(has, '.title', '20 behind');
  await page.until(has, '.note', '7 records');

  await page.open('#/topic/mails?partition=0&offset=1');
  await page.until(has, '.detail .groups', 'mailer job: ');
  await page.until(() => /job: (finished|dead)/.test(document.body.innerText));
  await page.open('#/group/mailer');
  await page.until(has, '.title', '1 dead');
  await page.until(has, 'nav a[href="#/group/mailer"]', '1 dead');
  await page.until(has, '.jobs tbody', 'send_mail');
  assert.equal(await page.run(has, 'main', 'Move offsets'), false);
  await page.click('.jobs input');
  await page.type('BOB ');
  await page.until(() => document.querySelectorAll('.jobs tbody tr').length === 1);
  await page.until(has, '.jobs tbody', '["bob"]');

  await page.open('#/store/store?stream=order-0&order=oldest');
  await page.until(has, '.store .buttons', '7 events');
}

/** @param {Page} page @param {string} log */
async function checkActions(page, log) {
  await page.click('.store .erase');
  await page.until(has, 'dialog[open]', 'currently 7,');
  await page.click('dialog[open] .go');
  await page.until(has, '.store', 'none');
  assert.equal(run(`events read ${log} store --type Placed`).match(/Placed/g)?.length, 63);

  await page.open('#/group/late');
  await page.until(has, '.title', '20 behind');
  await page.click('#main .buttons button:enabled');
  await page.run(() => {
    const to = /** @type {HTMLSelectElement} */ (document.querySelector('select[name=to]'));
    to.value = 'end';
    to.dispatchEvent(new Event('change'));
  });
  await page.until(has, '.plan', '20 records skipped');
  await page.click('#ask button.go');
  await page.until(has, '.title', 'up to date');

  await page.open('#/group/mailer');
  await page.click('.jobs .purge:enabled');
  await page.until(has, 'dialog[open]', 'currently 3 jobs');
  await page.click('dialog[open] .go');
  await page.until(has, '.counts', '0 delayed, 0 waiting');
}

/** @param {Page} page @param {string} log */
async function checkRecreatedTopic(page, log) {
  await page.open('#/topic/short');
  await page.until(() => document.querySelectorAll('tr.row').length === 20);
  run(`topic delete ${log} short`);
  run(`produce ${log} short --json`, [{ value: 'anew' }]);
  await page.until(() => document.querySelectorAll('tr.row').length === 1 && document.body.innerText.includes('anew'));
}

try {
  for (const role of ['owner', 'guest', 'read-only']) {
    console.log(role);
    fill(role);
    const owner = role === 'owner' ? undefined : await start(`console ${role} --shared --listen 127.0.0.1:0`);
    const server = await start(`console ${role}` + (role === 'read-only' ? '' : ' --shared'));
    const page = new Page(chromium, server.url);
    try {
      await page.start();
      await checkReading(page);
      if (role === 'read-only') assert.equal(await page.run(() => document.querySelector('.erase:enabled')), null);
      else await checkActions(page, role);
      await page.open('#/topic/100%');
      await page.until(has, 'h1', '100%');
      await checkRecreatedTopic(page, role);
      await server.stop();
      await page.open('#/group/late');
      await page.until(has, 'main', 'cannot be shown: no connection');
      assert.deepEqual(page.problems.filter((problem) => !problem.startsWith('Failed to load resource')), []);
    } finally {
      await page.close();
      await server.stop();
      await owner?.stop();
    }
  }
} finally {
  rmSync(folder, { recursive: true });
}
