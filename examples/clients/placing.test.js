// Tests how a shop handles broker failures.
import { Broker } from '@eventlog/broker';
import { expect, test } from 'vitest';
import { place } from './orders.js';

const broker = new Broker();

const stored = async () => (await broker.records('orders')).map(({ value }) => String(value));

test('the orders of one customer are stored in sequence', async () => {
  await broker.createTopic('orders', 4);
  await place('alice', 'order-1', 'order-2', 'order-3');
  expect(await stored()).toEqual(['order-1', 'order-2', 'order-3']);
});

test('an order is sent again when the leader moves', async () => {
  await broker.inject({ api: 'Produce', times: 2, error: 'NOT_LEADER_OR_FOLLOWER' });
  await place('alice', 'order-1');
  expect(await broker.requests('Produce')).toHaveLength(3);
  expect(await stored()).toEqual(['order-1']);
});

test('an order is stored once when the response is lost', async () => {
  await broker.inject({ api: 'Produce', disconnect: true });
  await place('alice', 'order-1');
  expect(await broker.requests('Produce')).toHaveLength(2);
  expect(await stored()).toEqual(['order-1']);
});

test('a rejected order is reported', async () => {
  await broker.inject({ api: 'Produce', error: 'TOPIC_AUTHORIZATION_FAILED' });
  await expect(place('alice', 'order-1')).rejects.toThrow('Not authorized');
  expect(await stored()).toEqual([]);
});

test('all replicas have an order before it counts as placed', async () => {
  await place('alice', 'order-1');
  const [request] = await broker.requests('Produce');
  expect(request).toMatchObject({ clientId: 'shop', body: { acks: -1 } });
});
