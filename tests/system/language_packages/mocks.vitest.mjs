// HTTP mocks and fake timers affect neither the reset before each test nor the calls of a test.
import http from 'node:http';
import { createRequire } from 'node:module';
import { Socket } from 'node:net';
import { Broker } from '@eventlog/broker';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';

const load = createRequire(import.meta.url);
const broker = new Broker();

const mocks = {
  msw() {
    const server = load('msw/node').setupServer();
    server.listen({ onUnhandledFrame: 'error' });
    return () => server.close();
  },
  nock() {
    const nock = load('nock').default;
    nock.disableNetConnect();
    return () => nock.restore();
  },
  sockets() {
    const connect = vi.spyOn(Socket.prototype, 'connect').mockImplementation(() => {
      throw new Error('sockets are mocked');
    });
    return () => connect.mockRestore();
  },
};

async function expectWorkingBroker() {
  await broker.append('orders', 'order-1');
  expect(await broker.waitFor('orders')).toHaveLength(1);
}

describe.each(Object.entries(mocks))('with %s', (_, start) => {
  beforeAll(start, 60_000);
  test('other requests are blocked', async () => {
    const request = new Promise((resolve, reject) => {
      http.get(broker.schemaRegistryUrl, { agent: false }, ({ statusCode }) => resolve(statusCode)).on('error', reject);
    });
    await expect(request).rejects.toThrow(/MSW|Nock|sockets are mocked/);
  });
  test.each([1, 2])('test %i finds an empty broker', expectWorkingBroker);
});

describe('with fake timers', () => {
  beforeAll(() => void vi.useFakeTimers());
  afterAll(() => void vi.useRealTimers());
  test.each([1, 2])('test %i finds an empty broker', expectWorkingBroker);
});
