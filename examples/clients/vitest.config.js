// Each test file has its own Kafka broker, which is reset before each test.
export default { test: { setupFiles: ['@eventlog/broker/vitest'] } };
