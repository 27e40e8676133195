// Tests of @eventlog/broker beyond what the examples cover, using Jest and require().
const { spawn, spawnSync } = require('node:child_process');
const { once } = require('node:events');
const { cpSync, existsSync, readFileSync, writeFileSync } = require('node:fs');
const { globalAgent } = require('node:http');
const { connect } = require('node:net');
const { dirname } = require('node:path');
const { setTimeout } = require('node:timers/promises');
const { expect, jest: mocks, test } = require('@jest/globals');
const { Broker, startBroker } = require('@eventlog/broker');
const { Kafka, logLevel } = require('kafkajs');

const broker = new Broker();

mocks.setTimeout(60_000); // some tests start processes, which is slow on a busy machine

test.each([1, 2])('test %i finds an empty broker', async () => {
  await broker.createTopic('orders');
  await broker.append('orders', 'order-1');
  expect(await broker.records('orders')).toHaveLength(1);
});

test('a startup failure includes the reason', async () => {
  await expect(startBroker({ topics: { 'my orders': 1 } })).rejects.toThrow('topic name "my orders"');
});

test('close reports the error output of a broker that exited unexpectedly', async () => {
  writeFileSync('unwell', '#!/bin/sh\necho $$ >pid\necho out of memory >&2\necho 127.0.0.1:0', { mode: 0o755 });
  process.env.EVENTLOG_PROGRAM = './unwell';
  const unwell = await startBroker();
  delete process.env.EVENTLOG_PROGRAM;
  while (existsSync(`/proc/${Number(readFileSync('pid'))}`)) await setTimeout(10);
  expect(() => unwell.close()).toThrow('the broker exited unexpectedly: out of memory');
});

test('every call to a dead broker reports the reason', async () => {
  const serve = `${dirname(require.resolve('@eventlog/broker'))}/serve.js`;
  const script = `require('fs').writeFileSync('pid', String(process.pid)); console.error('out of memory');`;
  writeFileSync('mortal.cjs', `${script} require(${JSON.stringify(serve)});`);
  process.env.EVENTLOG_PROGRAM = './mortal.cjs';
  const mortal = await startBroker();
  delete process.env.EVENTLOG_PROGRAM;
  const reason = 'the broker exited unexpectedly: out of memory (SIGKILL)';
  const waiting = mortal.waitFor('orders', 1, { timeoutMs: 60_000 });
  await mortal.faults();
  process.kill(Number(readFileSync('pid')), 'SIGKILL');
  await expect(waiting).rejects.toThrow(reason);
  await expect(mortal.append('orders', 'order-1')).rejects.toThrow(reason);
  await expect(new Broker(mortal.address).reset()).rejects.toThrow(reason);
  expect(() => mortal.close()).toThrow(reason);
});

test('a call after close names the address', async () => {
  const closed = await startBroker();
  closed.close();
  await expect(closed.waitFor('orders')).rejects.toThrow(`no response from the broker at ${closed.address}`);
});

test('with autoCreateTopics: false, a misspelled topic is an error', async () => {
  const strict = await startBroker({ autoCreateTopics: false });
  const producer = new Kafka({ brokers: [strict.address], retry: { retries: 0 }, logLevel: logLevel.NOTHING }).producer();
  try {
    await producer.connect();
    await expect(producer.send({ topic: 'ordres', messages: [{ value: 'v' }] })).rejects.toThrow(/does not host/);
  } finally {
    await producer.disconnect();
    strict.close();
  }
});

test.each([0, 1.5, 2 ** 32 + 1])('numPartitions %p is rejected', async (numPartitions) => {
  await expect(startBroker({ numPartitions })).rejects.toThrow(/num.partitions/);
});

test('a wait for a group reports its state after the timeout', async () => {
  const reason = /group billing .* after 50 ms: it has no members/;
  await expect(broker.waitForAssignment('billing', 1, { timeoutMs: 50 })).rejects.toThrow(reason);
  await expect(broker.waitForCommits('billing', { timeoutMs: 50 })).rejects.toThrow(reason);
});

test('calls bypass the global HTTP agent, which may use a proxy', async () => {
  const asked = mocks.spyOn(globalAgent, 'getName');
  await broker.append('orders', 'order-1');
  expect(asked).not.toHaveBeenCalled();
  asked.mockRestore();
});

test('a rejected request includes the reason', async () => {
  await expect(broker.inject({ api: 'Prodduce', disconnect: true })).rejects.toThrow('unknown Kafka API: Prodduce');
});

test('unknown option names are rejected', async () => {
  const fault = { api: 'Produce', disconnect: true, clientid: 'shop' };
  await expect(broker.inject(fault)).rejects.toThrow('unknown fault field: clientid');
  // @ts-expect-error: plain JavaScript has no compile-time check.
  await expect(broker.append('orders', 'order-1', { partitions: 3 })).rejects.toThrow('"partitions"');
});

test("a fault accepts the broker's snake_case field names", async () => {
  // @ts-expect-error: the types declare only the camelCase names.
  await broker.inject({ api: 'Produce', client_id: 'shop', delay_ms: 500 });
  expect(await broker.faults()).toMatchObject([{ clientId: 'shop', delayMs: 500 }]);
});

test('faults remain until they are healed', async () => {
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

test('records round-trip with all fields', async () => {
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

// A script that starts a broker, and runs until it is killed.
const program = `
  require('@eventlog/broker').startBroker().then((broker) => console.log(broker.address));
  setTimeout(() => {}, 60_000);`;

test('the broker exits when its parent is killed', async () => {
  const run = spawn('node', ['-e', program]);
  const [address] = await once(run.stdout, 'data');
  run.kill('SIGKILL');
  const [host, port] = String(address).trim().split(':');
  const listens = () =>
    new Promise((resolve) => {
      const socket = connect(Number(port), host, () => resolve(!!socket.destroy()));
      socket.on('error', () => resolve(false));
    });
  for (let tries = 0; tries < 2000 && (await listens()); ++tries) await setTimeout(20);
  expect(await listens()).toBe(false);
});

test('the package works in any folder, and the broker ignores NODE_OPTIONS', () => {
  cpSync(dirname(require.resolve('@eventlog/broker')), '50% #1', { recursive: true });
  const start = `
    process.env.NODE_OPTIONS = '--require ./missing.js';
    require('./50% #1').startBroker().then((broker) => console.log(broker.address));`;
  expect(String(spawnSync('node', ['-e', start]).stdout)).toMatch(/^127\.0\.0\.1:\d+\n$/);
});

test('EVENTLOG_PROGRAM can name a script, and a broker exits on closed stdin only if asked to', async () => {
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

test('waitFor returns the records when they arrive, even with fake timers', async () => {
  mocks.useFakeTimers({ doNotFake: ['nextTick'] });
  const [bills] = await Promise.all([broker.waitFor('bills'), broker.append('bills', 'bill-1')]);
  expect(bills).toMatchObject([{ value: Buffer.from('bill-1') }]);
  await expect(broker.waitFor('bills', 2, { timeoutMs: 50 })).rejects.toThrow(
    'bills has 1 record after 50 ms, expected 2\n  partition 0, offset 0: key null, value "bill-1"',
  );
  mocks.useRealTimers();
});

test('saved records can be loaded', async () => {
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
