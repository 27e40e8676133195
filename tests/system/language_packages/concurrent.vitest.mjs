// Concurrent Vitest tests keep their records.
import { Broker } from '@eventlog/broker';
import { describe, expect, test } from 'vitest';
import concurrentTests from './concurrent-tests.cjs';

const broker = new Broker();
const { shops, expectEmptyBroker, expectKeptRecord } = concurrentTests(broker, expect);
let attempts = 0;

test('a sequential test before concurrent tests finds an empty broker', expectEmptyBroker);

describe.concurrent('concurrent tests', () => {
  test.each(shops)('shop %i keeps its record while other tests start and finish', async (shop) => {
    expect(await broker.records('orders')).toEqual([]);
    await expectKeptRecord(shop);
  });
});

test('a test that skips itself does not count as running', ({ skip }) => skip());

test('each attempt of a test finds an empty broker', { retry: 1 }, async () => {
  await expectEmptyBroker();
  expect(++attempts).toBe(2);
});

test.extend({ topic: 'orders' })('a test with fixtures finds an empty broker', async ({ topic }) => {
  expect(await broker.records(topic)).toEqual([]);
});
