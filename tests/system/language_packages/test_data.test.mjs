// Fixture files, retention and Avro. javascript.sh extracts orders.jsonl from the documentation, and configures an
// unreachable proxy, which the Schema Registry client must bypass.
import { createRequire } from 'node:module';
import { Broker } from '@eventlog/broker';
import { expect, test } from 'vitest';

const load = createRequire(import.meta.url);
const { AvroDeserializer, AvroSerializer, SchemaRegistryClient, SerdeType } = load('@confluentinc/schemaregistry');
const broker = new Broker();

test('carts are forgotten after a day', async () => {
  const hour = 3600 * 1000;
  await broker.createTopic('carts', 4, { 'retention.ms': 24 * hour });
  await broker.append('carts', 'three apples');
  await broker.advance(25 * hour);
  expect(await broker.records('carts')).toEqual([]);
});

test('orders come from a file', async () => {
  await broker.load('orders.jsonl');
  expect(await broker.waitFor('orders', 2, { timeoutMs: 4000 })).toHaveLength(2);
  await broker.save('seen.jsonl');
});

test('a price is Avro', async () => {
  const registry = new SchemaRegistryClient({ baseURLs: [broker.schemaRegistryUrl] });
  const serializer = new AvroSerializer(registry, SerdeType.VALUE, { autoRegisterSchemas: true });
  await broker.append('prices', await serializer.serialize('prices', { cents: 42 }));
  const [{ value }] = await broker.records('prices');
  expect(await new AvroDeserializer(registry, SerdeType.VALUE, {}).deserialize('prices', value)).toEqual({ cents: 42 });
});
