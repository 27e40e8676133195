// Tests the npm package in Node for Windows. tests/system/platforms/wine.sh runs this with orders.js
// from the examples.
import { Broker, startBroker } from '@eventlog/broker';
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';

const broker = await startBroker({ topics: { orders: 4 }, brokers: 3 });
process.env.KAFKA_BOOTSTRAP_SERVERS = broker.address;
const { place } = await import(new URL('orders.js', import.meta.url).href);
await broker.inject({ api: 'Produce', error: 'NOT_LEADER_OR_FOLLOWER' });
await place('Jörg', 'order-1');
const orders = await broker.waitFor('orders');
assert.equal(String(orders[0].key), 'Jörg');
await broker.save('orders.jsonl');
await broker.reset();
await broker.load('orders.jsonl');
assert.deepEqual(await broker.records('orders'), orders);
await assert.rejects(startBroker({ topics: { 'my orders': 1 } }), /topic name "my orders"/);

// A broker exits with the process that started it.
const run = spawn(process.execPath, [
  '--input-type=commonjs',
  '-e',
  `require('@eventlog/broker').startBroker().then((broker) => console.log(broker.address));
   setTimeout(() => {}, 60_000);`,
]);
const [address] = await once(run.stdout, 'data');
run.kill();
broker.close();
for (const ended of [broker, new Broker(String(address).trim())]) {
  for (let tries = 0; await ended.faults().catch(() => null); ++tries) {
    assert(tries < 200, 'the broker is still running');
    await setTimeout(50);
  }
}
console.log(`${process.platform}, Node ${process.version}: passed`);
