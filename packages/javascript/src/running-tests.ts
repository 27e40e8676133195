/** Resets a broker before each test and each `beforeAll` that follows a test, unless another test is using it. */

interface Broker {
  readonly address: string;
  reset(): Promise<void>;
}

/** A key of the tests' global object, because Jest's environment and its tests load separate copies of this module. */
const counter = Symbol.for('@eventlog/broker.countRunningTests');

interface Globals {
  [counter]?: (address: string) => number;
}

export class RunningTests {
  readonly #broker: Broker;
  readonly #tests = new Set<object>();
  #reset: Promise<void> | undefined;
  #hasLeftovers = false;

  /** `globals` is the global object of the tests. */
  constructor(broker: Broker, globals: object) {
    this.#broker = broker;
    (globals as Globals)[counter] = (address) => (address === broker.address ? this.#tests.size : 0);
  }

  /** Tests that start together wait for the same reset. */
  async begin(test: object): Promise<void> {
    if (this.#tests.size === 0) this.#reset = this.#broker.reset();
    this.#tests.add(test);
    this.#hasLeftovers = true;
    await this.#reset;
  }

  /** Resets only after a test, so it keeps what an enclosing `beforeAll` has just created. */
  async removeLeftovers(): Promise<void> {
    if (this.#tests.size > 0) return;
    if (this.#hasLeftovers) this.#reset = this.#broker.reset();
    this.#hasLeftovers = false;
    await this.#reset;
  }

  end(test: object): void {
    this.#tests.delete(test);
  }
}

/** Returns the number of this file's tests that are using the broker at `address`. */
export function countRunningTests(address: string): number {
  return (globalThis as Globals)[counter]?.(address) ?? 0;
}
