/** Replaces the KafkaContainer of `@testcontainers/kafka`, without Docker. */
import { startBroker, type StartedBroker } from './start.js';

/** An in-memory broker. The image and the options of Docker are ignored. */
export class KafkaContainer {
  readonly #settings: Record<string, string> = {};

  constructor(readonly image = '') {}

  /** Sets broker settings, such as KAFKA_NUM_PARTITIONS. Variables without that prefix are ignored. */
  withEnvironment(variables: Record<string, string>): this {
    for (const [name, value] of Object.entries(variables)) {
      if (name.startsWith('KAFKA_')) this.#settings[name] = value;
    }
    return this;
  }

  readonly withKraft = (): this => this;
  readonly withReuse = (): this => this;
  readonly withExposedPorts: (...ports: unknown[]) => this = () => this;
  readonly withStartupTimeout: (ms: number) => this = () => this;

  async start(): Promise<StartedKafkaContainer> {
    return new StartedKafkaContainer(await startBroker({ settings: this.#settings }));
  }
}

export class StartedKafkaContainer {
  /** `broker` offers faults and waits. */
  constructor(readonly broker: StartedBroker) {}

  getHost(): string {
    return this.broker.address.split(':')[0];
  }

  readonly getMappedPort: (port: number) => number = () => this.getFirstMappedPort();

  getFirstMappedPort(): number {
    return Number(this.broker.address.split(':')[1]);
  }

  stop(): Promise<void> {
    return new Promise((resolve) => resolve(this.broker.close()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }
}
