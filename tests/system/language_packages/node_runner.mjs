// Uses the broker without Vitest or Jest: node --test node_runner.mjs
import { startBroker } from '@eventlog/broker';
import assert from 'node:assert/strict';
import { beforeEach, test } from 'node:test';

const broker = await startBroker({ topics: { orders: 4 } });
process.env.KAFKA_BOOTSTRAP_SERVERS = broker.address;
process.env.KAFKA_SCHEMA_REGISTRY_URL = broker.schemaRegistryUrl;
beforeEach(() => broker.reset());

test('the broker is empty', async () => assert.deepEqual(await broker.records('orders'), []));
