/** Derives from the events of Jest which tests are running. */
import { setTimeout } from 'node:timers/promises';
import type { RunningTests } from './running-tests.js';

interface Test {
  type: 'test';
  concurrent?: boolean;
  fn: () => unknown;
  timeout?: number;
  errors: unknown[];
}

interface DescribeBlock {
  type: 'describeBlock';
  children: (DescribeBlock | Test)[];
}

export interface JestEvent {
  name: string;
  test?: Test;
  hook?: { type: string };
}

export interface JestState {
  rootDescribeBlock: DescribeBlock;
  testTimeout: number;
}

/**
 * Jest 30 calls a test between its events. Earlier versions start all concurrent tests with the file, and emit their
 * events later, one test at a time. So this class wraps concurrent tests, and unwraps a test if its event comes first.
 */
export class JestEvents {
  readonly #running: RunningTests;
  readonly #wrapped = new Map<Test, { original: Test['fn']; wrapper: Test['fn'] }>();
  /** For each wrapped test that is running, the time at which its timeout expires. */
  readonly #deadlines = new Map<Test, number>();

  constructor(running: RunningTests) {
    this.#running = running;
  }

  async handle({ name, test, hook }: JestEvent, state?: JestState): Promise<void> {
    if (name === 'run_start' && state) this.#wrapConcurrentTests(state.rootDescribeBlock, state);
    if (name === 'hook_start' && hook?.type === 'beforeAll') await this.#running.removeLeftovers();
    if (!test) return;
    if (name === 'test_start') await this.#begin(test);
    if (['test_done', 'test_skip', 'test_todo'].includes(name)) this.#end(test);
  }

  #wrapConcurrentTests(node: DescribeBlock | Test, state: JestState): void {
    if (node.type === 'describeBlock') return node.children.forEach((child) => this.#wrapConcurrentTests(child, state));
    if (!node.concurrent) return;
    const original = node.fn;
    node.fn = async () => {
      this.#deadlines.set(node, Date.now() + (node.timeout ?? state.testTimeout));
      try {
        await this.#running.begin(node);
        await original();
      } finally {
        this.#end(node);
      }
    };
    this.#wrapped.set(node, { original, wrapper: node.fn });
  }

  async #begin(test: Test): Promise<void> {
    const wrapped = this.#wrapped.get(test);
    if (wrapped) {
      if (test.fn !== wrapped.wrapper) return; // Jest has scheduled the wrapper, and replaced it with its result
      test.fn = wrapped.original;
      this.#wrapped.delete(test);
    }
    // A sequential test expects a reset, which is possible only after the concurrent tests have finished.
    while (this.#deadlines.values().some((deadline) => deadline > Date.now())) await setTimeout(10);
    await this.#running.begin(test).catch((error) => test.errors.push(error));
  }

  #end(test: Test): void {
    this.#deadlines.delete(test);
    this.#running.end(test);
  }
}
