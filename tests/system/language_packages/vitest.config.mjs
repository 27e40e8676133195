export default {
  test: {
    include: ['*.vitest.mjs'],
    setupFiles: ['@eventlog/broker/vitest'],
    provide: { eventlogBroker: { numPartitions: 3 } },
    testTimeout: 60_000,
    hookTimeout: 60_000,
  },
};
