// Tests of outages, settings, users and the replacement of Testcontainers.
const { expect, jest: mocks, test } = require('@jest/globals');
const { KafkaContainer, startBroker } = require('@eventlog/broker');
const { Kafka, logLevel } = require('kafkajs');

mocks.setTimeout(60_000); // the tests start processes, which is slow on a busy machine

async function produce(options, topic) {
  const producer = new Kafka({ logLevel: logLevel.NOTHING, ...options }).producer();
  await producer.connect();
  try {
    await producer.send({ topic, messages: [{ value: 'order-1' }] });
  } finally {
    await producer.disconnect();
  }
}

test('a cluster accepts records while enough brokers run', async () => {
  const broker = await startBroker({ brokers: 3, settings: { 'min.insync.replicas': 2 } });
  await broker.createTopic('orders', 1, {}, 2);
  const brokers = await broker.addresses();
  await broker.stopBroker(1);
  await expect(produce({ brokers: brokers.slice(1), retry: { retries: 0 } }, 'orders')).rejects.toThrow('in-sync');
  await broker.startBroker(1);
  await broker.stopBroker(3);
  await broker.inject({ topic: 'orders', partition: 1, error: 'POLICY_VIOLATION' });
  await produce({ brokers: brokers.toReversed() }, 'orders');
  expect(await broker.records('orders')).toHaveLength(1);
  expect(await broker.faults()).toMatchObject([{ partition: 1 }]);
  broker.close();
});

test('users have the rights of their ACLs', async () => {
  const acls = ['allow ann Write topic orders'];
  const broker = await startBroker({ topics: { orders: 1, bills: 1 }, users: { ann: 'secret' }, acls });
  const options = { brokers: [broker.address], sasl: { mechanism: 'plain', username: 'ann', password: 'secret' } };
  await produce(options, 'orders');
  await expect(produce(options, 'bills')).rejects.toThrow('authoriz');
  broker.close();
});

test('a container has the settings of its environment', async () => {
  const container = new KafkaContainer('confluentinc/cp-kafka:7.6.0').withKraft().withExposedPorts(9093);
  const started = await container.withEnvironment({ KAFKA_NUM_PARTITIONS: '3' }).start();
  await produce({ brokers: [`${started.getHost()}:${started.getMappedPort(9093)}`] }, 'orders');
  expect(await started.broker.append('orders', 'order-2', { partition: 2 })).toMatchObject({ partition: 2 });
  await started.stop();
});
