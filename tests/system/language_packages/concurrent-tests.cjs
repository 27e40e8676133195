// The test bodies that concurrent.test.cjs runs under Jest, and concurrent.vitest.mjs under Vitest.
const { setTimeout } = require('node:timers/promises');

module.exports = (broker, expect) => {
  let finished = 0;
  return {
    shops: [0, 1, 2, 3, 4, 5, 6], // more than either runner starts simultaneously

    async expectEmptyBroker() {
      for (const topic of ['orders', 'orders-6']) expect(await broker.records(topic)).toEqual([]);
      await broker.append('orders', 'order-1');
    },

    /** Finishes only after all earlier shops. */
    async expectKeptRecord(shop) {
      await broker.append(`orders-${shop}`, 'order-1');
      while (finished < shop) await setTimeout(10);
      try {
        if (shop === 0) await expect(broker.reset()).rejects.toThrow('concurrent tests are using it');
        expect(await broker.records(`orders-${shop}`)).toHaveLength(1);
      } finally {
        ++finished;
      }
    },
  };
};
