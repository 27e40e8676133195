/** An in-memory Kafka broker for tests, with fault injection. */
export * from './broker.js';
export * from './container.js';
export * from './start.js';
