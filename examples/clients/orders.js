// A shop that keeps its orders in Kafka, and bills them in a group.
import { Kafka, Partitioners, logLevel } from 'kafkajs';

const { KAFKA_BOOTSTRAP_SERVERS = 'localhost:9092' } = process.env;
const kafka = new Kafka({
  clientId: 'shop',
  brokers: KAFKA_BOOTSTRAP_SERVERS.split(','),
  logLevel: logLevel.NOTHING,
  retry: { initialRetryTime: 50 },
});

/** Returns when the orders are stored, and throws if that fails. Each customer's orders keep their sequence. */
export async function place(customer, ...orders) {
  const producer = kafka.producer({
    createPartitioner: Partitioners.DefaultPartitioner,
    idempotent: true,
  });
  await producer.connect();
  try {
    const messages = orders.map((value) => ({ key: customer, value }));
    await producer.send({ topic: 'orders', messages });
  } finally {
    await producer.disconnect();
  }
}

/** Returns the next orders to bill. The group commits its progress, so the next call resumes from it. */
export async function bill(count) {
  const consumer = kafka.consumer({ groupId: 'billing', heartbeatInterval: 100, maxWaitTimeInMs: 100 });
  await consumer.connect();
  await consumer.subscribe({ topic: 'orders', fromBeginning: true });
  try {
    return await new Promise((resolve, reject) => {
      const billed = [];
      const eachMessage = async ({ message }) => {
        billed.push(String(message.value));
        if (billed.length === count) resolve(billed);
      };
      consumer.run({ eachMessage }).catch(reject);
    });
  } finally {
    await consumer.disconnect();
  }
}
