/** For `testEnvironment` of Jest: each test file has its own broker, which is reset before each test. */
import NodeEnvironment from 'jest-environment-node';
import { startBroker, type BrokerOptions, type StartedBroker } from './index.js';
import { passProxy } from './proxy.js';

const variable = 'KAFKA_BOOTSTRAP_SERVERS';

export default class BrokerEnvironment extends NodeEnvironment {
  readonly #options: BrokerOptions;
  readonly #before = process.env[variable];
  #broker: StartedBroker | undefined;

  constructor(...[config, context]: ConstructorParameters<typeof NodeEnvironment>) {
    super(config, context);
    this.#options = (config.projectConfig ?? config).testEnvironmentOptions; // the latter in Jest 27
  }

  override async setup(): Promise<void> {
    await super.setup();
    this.#broker = await startBroker(this.#options);
    // Tests see a copy of the environment, but their child processes inherit the original.
    this.global.process.env[variable] = process.env[variable] = this.#broker.address;
    passProxy(this.global.process.env);
  }

  /** Jest awaits this before it runs the test's hooks. */
  async handleTestEvent({ name }: { name: string }): Promise<void> {
    if (name === 'test_start') await this.#broker?.reset();
  }

  /** Runs after all hooks of the file, in which applications may send their last records. */
  override async teardown(): Promise<void> {
    if (this.#before === undefined) delete process.env[variable];
    else process.env[variable] = this.#before;
    this.#broker?.close();
    await super.teardown();
  }
}
