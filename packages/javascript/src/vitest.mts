/** For `setupFiles` of Vitest: each worker has its own broker, which is reset before each test. */
import { beforeAll, beforeEach, inject, TestRunner, type RunnerTestSuite } from 'vitest';
import type { BrokerOptions } from './index.js';
import { RunningTests } from './running-tests.js';
import { prepareSharedBroker } from './shared-broker.js';

declare module 'vitest' {
  interface ProvidedContext {
    /** The broker's options, set with `test.provide` in the configuration. */
    eventlogBroker?: BrokerOptions;
  }
}

// A worker that runs several files without isolation keeps their modules loaded, so the address must not change.
const tests = new RunningTests(await prepareSharedBroker(inject('eventlogBroker')), globalThis);

/** A setup file cannot declare hooks for `describe` blocks, so this adds them once the blocks are collected. */
function resetBeforeHooks(parent: Readonly<RunnerTestSuite>): void {
  for (const suite of parent.tasks.filter((task) => task.type === 'suite')) {
    const hooks = TestRunner.getSuiteHooks(suite);
    if (hooks.beforeAll.length > 0 || hooks.aroundAll.length > 0) {
      hooks.aroundAll.unshift((runSuite) => tests.removeLeftovers().then(runSuite));
    }
    resetBeforeHooks(suite);
  }
}

// eslint-disable-next-line no-empty-pattern -- Vitest parses this parameter for the names of fixtures
beforeAll(({}, file) => resetBeforeHooks(file));

beforeEach(({ task, onTestFinished }) => {
  onTestFinished(() => tests.end(task)); // runs after the afterEach hooks of each attempt
  return tests.begin(task);
});
