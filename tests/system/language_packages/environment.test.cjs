/**
 * Tests of the Jest environment beyond what `broker.test.cjs` covers.
 * @jest-environment-options {"topics": {"orders": 4}, "brokers": 2}
 */
const { spawnSync } = require('node:child_process');
const { afterAll, expect, test } = require('@jest/globals');
const { Broker } = require('@eventlog/broker');

const broker = new Broker();

// An application may send its last records here.
afterAll(() => broker.append('orders', 'the last order'));

test.each([1, 2])('test %i finds the configured topics empty', async () => {
  expect(await broker.append('orders', 'order-1', { partition: 3 })).toEqual({ partition: 3, offset: 0 });
  await broker.moveLeader('orders', 3, 1);
});

test('a child process of a test finds the broker', () => {
  const { stdout } = spawnSync('node', ['-p', 'process.env.KAFKA_BOOTSTRAP_SERVERS']);
  expect(String(stdout).trim()).toBe(broker.address);
});
