// The application of the conformance test, with the client that the argument names.
const addresses = process.env.KAFKA_BOOTSTRAP_SERVERS.split(',');
const groupId = 'billing';
const topics = ['orders'];
const print = (order) => process.stdout.write(`${order.value}\n`);
console.log = console.info = console.error; // stdout is for the records

const applications = {
  async kafkajs() {
    const { Kafka } = await import('kafkajs');
    const kafka = new Kafka({ brokers: addresses });
    const [producer, consumer] = [kafka.producer(), kafka.consumer({ groupId })];
    await Promise.all([producer.connect(), consumer.connect()]);
    await consumer.subscribe({ topics });
    await consumer.run({
      async eachMessage({ message }) {
        print(message);
        await producer.send({ topic: 'bills', messages: [{ value: message.value }] });
      },
    });
  },

  async 'kafka-ts'() {
    const { createKafkaClient } = await import('kafka-ts');
    const parts = addresses.map((address) => address.split(':'));
    const kafka = createKafkaClient({ bootstrapServers: parts.map(([host, port]) => ({ host, port: Number(port) })) });
    const producer = kafka.createProducer({});
    await kafka.startConsumer({
      groupId,
      topics,
      async onBatch(orders) {
        orders.forEach(print);
        await producer.send(orders.map(({ value }) => ({ topic: 'bills', value })));
      },
    });
  },

  async platformatic() {
    const { Consumer, Producer } = await import('@platformatic/kafka');
    const options = { clientId: 'billing', bootstrapBrokers: addresses };
    const producer = new Producer(options);
    // Without a mode, the client ignores the offsets of its group.
    for await (const order of await new Consumer({ ...options, groupId }).consume({ topics, mode: 'committed' })) {
      print(order);
      await producer.send({ messages: [{ topic: 'bills', value: order.value }] });
    }
  },
};

await applications[process.argv[2]]();
