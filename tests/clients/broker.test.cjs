// What @eventlog/broker promises beyond what the examples show. By Jest, and by require().
const { spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const { cpSync, writeFileSync } = require('node:fs');
const { globalAgent } = require('node:http');
const { connect } = require('node:net');
const { dirname } = require('node:path');
const { setTimeout } = require('node:timers/promises');
const { expect, jest: mocks, test } = require('@jest/globals');
const { Broker, startBroker } = require('@eventlog/broker');

const broker = new Broker();

mocks.setTimeout(60_000); // some start programs, on a busy machine

test.each([1, 2])('test %i finds an empty broker', async () => {
  await broker.createTopic('orders');
  await broker.append('orders', 'order-1');
  expect(await broker.records('orders')).toHaveLength(1);
});

test('a broker that cannot start says why', async () => {
  await expect(startBroker({ topics: { 'my orders': 1 } })).rejects.toThrow('topic name "my orders"');
});

test('a broker that has ended by itself says why', async () => {
  writeFileSync('unwell', '#!/bin/sh\necho 127.0.0.1:9092\necho out of memory >&2', { mode: 0o755 });
  process.env.EVENTLOG_PROGRAM = './unwell';
  const unwell = await startBroker();
  delete process.env.EVENTLOG_PROGRAM;
  await setTimeout(1000);
  expect(() => unwell.close()).toThrow('the broker has ended by itself: out of memory');
});

test('calls go past the agent that Node can give the proxy of the environment', async () => {
  const asked = mocks.spyOn(globalAgent, 'getName');
  await broker.append('orders', 'order-1');
  expect(asked).not.toHaveBeenCalled();
  asked.mockRestore();
});

test('a refused request says why', async () => {
  await expect(broker.inject({ api: 'Prodduce', disconnect: true })).rejects.toThrow('no request is called Prodduce');
});

test('names that do not exist are refused', async () => {
  const fault = { api: 'Produce', disconnect: true, clientid: 'shop' };
  await expect(broker.inject(fault)).rejects.toThrow('a fault has no field clientid');
  // @ts-expect-error: a program in JavaScript is not told before it runs.
  await expect(broker.append('orders', 'order-1', { partitions: 3 })).rejects.toThrow('"partitions"');
});

test("a fault can have the broker's own names", async () => {
  // @ts-expect-error: the types know only the names of this language.
  await broker.inject({ api: 'Produce', client_id: 'shop', delay_ms: 500 });
  expect(await broker.faults()).toMatchObject([{ clientId: 'shop', delayMs: 500 }]);
});

test('faults wait until they are healed', async () => {
  const fault = {
    api: 'Fetch',
    topic: 'orders',
    clientId: 'the "shop"\n',
    broker: 1,
    times: Infinity,
    error: 'CORRUPT_MESSAGE',
    delayMs: 1000,
    disconnect: true,
  };
  await broker.inject(fault);
  expect(await broker.faults()).toEqual([fault]);
  await broker.heal();
  expect(await broker.faults()).toEqual([]);
});

test('records are what was appended', async () => {
  const bytes = Buffer.from([0, 255, 34, 92]);
  const text = 'a "quoted\\" $1 line\n\t\u0001 – 🎉';
  await broker.createTopic('a.topic', 4);
  const options = { key: bytes, headers: { by: text, to: bytes, [text]: null }, partition: 3, timestampMs: 1.7e12 };
  expect(await broker.append('a.topic', text, options)).toEqual({ partition: 3, offset: 0 });
  expect(await broker.append('a.topic', null, { partition: 3 })).toEqual({ partition: 3, offset: 1 });
  expect(await broker.records('a.topic')).toMatchObject([
    {
      topic: 'a.topic',
      partition: 3,
      offset: 0,
      timestampMs: 1.7e12,
      key: bytes,
      value: Buffer.from(text),
      headers: [['by', Buffer.from(text)], ['to', bytes], [text, null]],
    },
    { offset: 1, key: null, value: null, headers: [] },
  ]);
});

// A program that starts a broker, and goes on until it is killed.
const program = `
  require('@eventlog/broker').startBroker().then((broker) => console.log(broker.address));
  setTimeout(() => {}, 60_000);`;

test('nothing is left of a killed run', async () => {
  const run = spawn('node', ['-e', program]);
  const [address] = await once(run.stdout, 'data');
  run.kill('SIGKILL');
  const [host, port] = String(address).trim().split(':');
  const listens = () =>
    new Promise((resolve) => {
      const socket = connect(Number(port), host, () => resolve(!!socket.destroy()));
      socket.on('error', () => resolve(false));
    });
  for (let tries = 0; tries < 100 && (await listens()); ++tries) await setTimeout(20);
  expect(await listens()).toBe(false);
});

test('the package works in any folder, and the options of Node are for the tests only', () => {
  cpSync(dirname(require.resolve('@eventlog/broker')), '50% #1', { recursive: true });
  const start = `
    process.env.NODE_OPTIONS = '--require ./missing.js';
    require('./50% #1').startBroker().then((broker) => console.log(broker.address));`;
  expect(String(spawnSync('node', ['-e', start]).stdout)).toMatch(/^127\.0\.0\.1:\d+\n$/);
});

test('EVENTLOG_PROGRAM can name a script, and a broker ends with its input only where that is asked for', async () => {
  process.env.EVENTLOG_PROGRAM = `${dirname(require.resolve('@eventlog/broker'))}/serve.js`;
  const other = await startBroker({ topics: { orders: 2 } });
  const run = spawn('node', [process.env.EVENTLOG_PROGRAM], { stdio: ['ignore', 'pipe', 'inherit'] });
  delete process.env.EVENTLOG_PROGRAM;
  expect(await other.append('orders', '', { partition: 1 })).toEqual({ partition: 1, offset: 0 });
  other.close();
  const [address] = await once(run.stdout, 'data');
  expect(await new Broker(String(address).trim()).faults()).toEqual([]);
  run.kill();
});

test('a wait returns the records when they have come, also under fake timers', async () => {
  mocks.useFakeTimers({ doNotFake: ['nextTick'] });
  const [bills] = await Promise.all([broker.waitFor('bills'), broker.append('bills', 'bill-1')]);
  expect(bills).toMatchObject([{ value: Buffer.from('bill-1') }]);
  await expect(broker.waitFor('bills', 2, { timeoutMs: 50 })).rejects.toThrow(
    'bills has 1 record after 50 ms, not 2\n  partition 0, offset 0: key null, value "bill-1"',
  );
  mocks.useRealTimers();
});

test('records come back from their file', async () => {
  await broker.append('orders', 'für 5 € 🎉', { key: Buffer.from([255]) });
  await broker.append('bills', null);
  const orders = await broker.records('orders');
  await broker.save('orders.jsonl', 'orders');
  await broker.reset();
  await broker.load('orders.jsonl');
  expect([await broker.records('orders'), await broker.records('bills')]).toEqual([orders, []]);
  writeFileSync('wrong.jsonl', '\ufeff{"topic": "a", "value": "b"}\r\n{"value": "b"}');
  await expect(broker.load('wrong.jsonl')).rejects.toThrow('wrong.jsonl: line 2');
});
