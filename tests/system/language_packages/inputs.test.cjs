// `append` stores each input as its author meant it, or rejects it with a remedy.
const { runInNewContext } = require('node:vm');
const { expect, jest: mocks, test } = require('@jest/globals');
const { Broker } = require('@eventlog/broker');

const broker = new Broker();
const bytes = (...values) => Buffer.from(values);
const text = (value) => Buffer.from(value);

mocks.setTimeout(60_000);

/** Has untyped parameters, as plain JavaScript does. */
async function store(value, options) {
  await broker.append('orders', value, options);
  return (await broker.records('orders'))[0];
}

const array = () => new Uint8Array([1, 2, 255, 4]);

test.each([
  ['null', null, null],
  ['an empty string', '', bytes()],
  ['an empty Buffer', bytes(), bytes()],
  ['text with a BOM, NUL and a surrogate pair', '\ufeff\0🎉', bytes(239, 187, 191, 0, 240, 159, 142, 137)],
  ['text that resembles base64 in JSON', '{"base64":"AA=="}', text('{"base64":"AA=="}')],
  ['a part of a Uint8Array', array().subarray(1, 3), bytes(2, 255)],
  ['an Int8Array', new Int8Array([-1, 1]), bytes(255, 1)],
  ['an ArrayBuffer', array().buffer, bytes(1, 2, 255, 4)],
  ['a DataView', new DataView(array().buffer, 1, 2), bytes(2, 255)],
  ['a Uint8Array of another realm', runInNewContext('new Uint8Array([7, 255])'), bytes(7, 255)],
  ['an ArrayBuffer of another realm', runInNewContext('new Uint8Array([7]).buffer'), bytes(7)],
  ['an array of bytes', [0, 255], bytes(0, 255)],
  ['the JSON form of a Buffer', bytes(0, 255).toJSON(), bytes(0, 255)],
  ['an object whose primitive value is a string', { valueOf: () => '1.50' }, text('1.50')],
])('%s is stored as a key, value and header', async (_, data, expected) => {
  const record = await store(data, { key: data, headers: { by: data } });
  expect([record.key, record.value, record.headers]).toEqual([expected, expected, [['by', expected]]]);
});

test.each([
  ['a number', 42, 'String(x)'],
  ['a BigInt', 42n, 'String(x)'],
  ['a boolean', false, 'String(x)'],
  ['an object', { total: 12 }, 'JSON.stringify(x)'],
  ['an object with a length', { length: 2 }, 'JSON.stringify(x)'],
  ['an array of numbers that are not bytes', [1, 256], 'JSON.stringify(x)'],
  ['a Date', new Date(0), 'toISOString'],
  ['a Promise', Promise.resolve('a'), 'await it'],
  ['a Uint16Array', new Uint16Array([256]), 'x.byteLength'],
  ['a Float64Array', new Float64Array([1.5]), 'x.byteLength'],
  ['a lone surrogate', 'a\ud83c', 'lone surrogate'],
])('%s is rejected as a key, value and header', async (_, data, remedy) => {
  await expect(store(data)).rejects.toThrow(remedy);
  await expect(store('a', { key: data })).rejects.toThrow(remedy);
  await expect(store('a', { headers: { by: data } })).rejects.toThrow(remedy);
  expect(await broker.records('orders')).toEqual([]);
});

test('an undefined value or topic is rejected, and an undefined option has its default', async () => {
  await expect(store(undefined)).rejects.toThrow('the value is undefined; pass null');
  // @ts-expect-error: plain JavaScript has no compile-time check.
  await expect(broker.append(undefined, 'a')).rejects.toThrow('the topic is undefined');
  const options = { key: undefined, headers: undefined, partition: undefined, timestampMs: undefined };
  expect(await store('a', options)).toMatchObject({ key: null, headers: [], offset: 0 });
});

const repeated = [['by', text('a')], ['by', null], ['to', text('')]];

test.each([
  ['pairs', [['by', 'a'], [text('by'), null], ['to', '']], repeated],
  ['the arrays of KafkaJS', { by: [text('a'), null], none: [], to: '' }, repeated],
  ['a Map', new Map([['by', 'a'], ['', 'b']]), [['by', text('a')], ['', text('b')]]],
  ['an object without a prototype', Object.assign(Object.create(null), { by: 'a' }), [['by', text('a')]]],
])('headers can be %s', async (_, headers, expected) => {
  expect((await store('a', { headers })).headers).toEqual(expected);
});

test.each([
  [{ headers: 'by=a' }, 'array of [name, value] pairs'],
  [{ headers: ['by', 'to'] }, 'array of [name, value] pairs'],
  [{ headers: [{ key: 'by', value: 'a' }] }, 'array of [name, value] pairs'],
  [{ headers: Promise.resolve({ by: 'a' }) }, 'array of [name, value] pairs'],
  [{ headers: { by: undefined } }, "the header 'by' is undefined"],
  [{ headers: { 'a\ud83c': 'a' } }, 'lone surrogate'],
  [{ headers: [[null, 'a']] }, 'a header name is null'],
  [{ header: { by: 'a' } }, 'unknown option "header"'],
  [{ partitioner: () => 1 }, 'unknown option "partitioner"'],
  [{ partition: NaN }, 'partition is NaN; pass an integer'],
  [{ partition: 0.5 }, 'partition is 0.5; pass an integer'],
  [{ timestampMs: NaN }, 'timestampMs is NaN; pass an integer'],
  [{ timestampMs: 1.5 }, 'timestampMs is 1.5; pass an integer'],
  [{ timestampMs: new Date(NaN) }, 'timestampMs is NaN; pass an integer'],
  [{ timestampMs: 1, timestamp_ms: 2 }, 'remove one of them'],
  [{ offset: 5 }, 'the broker assigns offsets'],
  [{ topic: 'bills' }, 'unknown option "topic"'],
  [{ value: 'b' }, 'differs from the second argument'],
  ['alice', 'pass options such as'],
  [new Map([['key', 'alice']]), 'pass options such as'],
])('the options %p are rejected', async (options, remedy) => {
  await expect(store('a', options)).rejects.toThrow(remedy);
});

test.each([
  { timestampMs: new Date(1.7e12) },
  { timestampMs: 1_700_000_000_000n },
  { timestamp_ms: 1.7e12 },
  { timestamp: '1700000000000' },
  { timestamp: '2023-11-14T22:13:20Z' },
])('%p sets the timestamp', async (options) => {
  expect((await store('a', options)).timestampMs).toBe(1.7e12);
});

test('a result of records can be appended again', async () => {
  for (const topic of ['orders', 'copies']) await broker.createTopic(topic, 4);
  const headers = [[bytes(97, 255, 195, 164), bytes(255)], ['by', null], ['by', ''], ['\ufeff\ufffd', 'a']];
  const order = await store(bytes(255), { key: '', headers, partition: 3, timestampMs: 0 });
  expect(order.headers.map(([name]) => name)).toEqual(['a\udcff\udcc3\udca4', 'by', 'by', '\ufeff\ufffd']);
  await broker.append('copies', order.value, order);
  expect(await broker.records('copies')).toEqual([{ ...order, topic: 'copies' }]);
});

test('topic configs can be a Map', async () => {
  // @ts-expect-error: the types declare only an object.
  await broker.createTopic('orders', 1, new Map([['retention.ms', 60_000]]));
  await store('a');
  await broker.advance(3_600_000);
  expect(await broker.records('orders')).toEqual([]);
});
