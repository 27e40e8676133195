/** For `setupFilesAfterEnv` of Jest 30: like `jest-environment`, but the broker stops before the file's `afterAll`. */
import { afterAll, beforeAll, beforeEach } from '@jest/globals';
import { addEventHandler } from 'jest-circus';
import { startBroker, type StartedBroker } from './index.js';
import type { JestEvent } from './jest-events.js';
import { setVariables } from './variables.js';

let broker: StartedBroker | undefined;
let hasLeftovers = false;

beforeAll(() => {
  if (broker) return;
  throw new Error(
    "there is no broker: before version 30, Jest needs `testEnvironment: '@eventlog/broker/jest-environment'` in place " +
      "of `setupFilesAfterEnv: ['@eventlog/broker/jest']`",
  );
});
// Jest runs no beforeEach for concurrent tests. A reset may wait for consumers for longer than Jest's default timeout.
beforeEach(() => broker?.reset(), 60_000);
afterAll(() => broker?.close());

/** Jest versions before 30 do not call this. */
export = async function setUp(): Promise<void> {
  broker = await startBroker();
  setVariables(process.env, broker);
  addEventHandler(async ({ name, hook }: Omit<JestEvent, 'test'>) => {
    if (name === 'test_done') hasLeftovers = true;
    if (name === 'hook_start' && hook?.type === 'beforeAll' && hasLeftovers) {
      hasLeftovers = false;
      await broker?.reset();
    }
  });
};
