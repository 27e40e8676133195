/**
 * Tests of the Jest environment beyond what `broker.test.cjs` covers.
 * @jest-environment-options {"topics": {"orders": 4}, "brokers": 2, "numPartitions": 3}
 */
const { spawnSync } = require('node:child_process');
const { afterAll, expect, jest: mocks, test } = require('@jest/globals');
const { Broker } = require('@eventlog/broker');

const broker = new Broker();

mocks.setTimeout(60_000);

// An application may send its last records here.
afterAll(() => broker.append('orders', 'the last order'));

test.each([1, 2])('test %i finds the configured topics empty', async () => {
  expect(await broker.append('orders', 'order-1', { partition: 3 })).toEqual({ partition: 3, offset: 0 });
  await broker.moveLeader('orders', 3, 1);
});

test('numPartitions applies to topics that are created without a partition count', async () => {
  await broker.createTopic('bills');
  await broker.createTopic('carts', 1);
  for (const topic of ['bills', 'prices']) {
    await broker.append(topic, 'a', { partition: 2 });
    await expect(broker.append(topic, 'a', { partition: 3 })).rejects.toThrow('partition');
  }
  await expect(broker.append('carts', 'a', { partition: 1 })).rejects.toThrow('partition');
});

test('the registry URL is in the environment, unless the user keeps another', () => {
  const expected = process.env.EXPECTED_REGISTRY_URL ?? broker.schemaRegistryUrl;
  const { stdout } = spawnSync('node', ['-p', 'process.env.KAFKA_SCHEMA_REGISTRY_URL']);
  expect([process.env.KAFKA_SCHEMA_REGISTRY_URL, String(stdout).trim()]).toEqual([expected, expected]);
});

test('a child process of a test finds the broker', () => {
  const { stdout } = spawnSync('node', ['-p', 'process.env.KAFKA_BOOTSTRAP_SERVERS']);
  expect(String(stdout).trim()).toBe(broker.address);
});
