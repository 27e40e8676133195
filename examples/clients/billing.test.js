// Tests of billing. They need no producer, because they append the orders directly to the broker.
import { Broker } from '@eventlog/broker';
import { beforeEach, expect, test } from 'vitest';
import { bill } from './orders.js';

const broker = new Broker();
const week = 7 * 24 * 3600 * 1000;

beforeEach(async () => {
  await broker.createTopic('orders', 1, { 'retention.ms': week });
  await broker.append('orders', 'order-1', { key: 'alice', headers: { currency: 'EUR' } });
  await broker.append('orders', 'order-2', { key: 'bob' });
});

test('each order is billed', async () => {
  expect(await bill(2)).toEqual(['order-1', 'order-2']);
});

test('billing resumes where it stopped', async () => {
  await bill(2);
  await broker.append('orders', 'order-3');
  expect(await bill(1)).toEqual(['order-3']);
});

test('billing finds the coordinator again after NOT_COORDINATOR', async () => {
  await broker.inject({ api: 'JoinGroup', error: 'NOT_COORDINATOR' });
  expect(await bill(2)).toEqual(['order-1', 'order-2']);
});

test('billing resumes after a lost connection', async () => {
  await broker.inject({ api: 'Fetch', disconnect: true });
  expect(await bill(2)).toEqual(['order-1', 'order-2']);
});

test('expired orders are not billed', async () => {
  await broker.advance(week + 1);
  await broker.append('orders', 'order-3');
  expect(await bill(1)).toEqual(['order-3']);
});
