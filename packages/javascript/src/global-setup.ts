/** For `globalSetup` of Jest and Vitest: one broker for all workers. It exits with this process. */
import { startBroker, type Broker } from './index.js';

let broker: Broker | undefined;

/** May be called repeatedly: Jest's watch mode calls it before each run. */
export = async function setUp(): Promise<void> {
  broker ??= await startBroker();
  await broker.reset();
  process.env.KAFKA_BOOTSTRAP_SERVERS = broker.address;
};
