/** Converts records to and from the broker's JSON. Rejects any input whose meaning the conversion would change. */
import { isUtf8 } from 'node:buffer';
import { inspect, types } from 'node:util';

export interface RecordMetadata {
  partition: number;
  offset: number;
}

export interface StoredRecord extends RecordMetadata {
  topic: string;
  timestampMs: number;
  key: Buffer | null;
  /** null: a tombstone */
  value: Buffer | null;
  /** In a name that is not valid UTF-8, bytes above 127 appear as U+DC80 to U+DCFF, which `append` converts back. */
  headers: [name: string, value: Buffer | null][];
}

/** Bytes that are not valid UTF-8 are encoded as base64. */
type JsonData = string | { base64: string } | null;

export interface JsonRecord {
  partition: number;
  offset: number;
  timestamp_ms: number;
  key: JsonData;
  value: JsonData;
  headers: [NonNullable<JsonData>, JsonData][];
}

/** In a header name that is not valid UTF-8, each byte above 127 is represented by this code point plus the byte. */
const escapeBase = 0xdc00;

export function decodeRecord(topic: string, record: JsonRecord): StoredRecord {
  return {
    topic,
    partition: record.partition,
    offset: record.offset,
    timestampMs: record.timestamp_ms,
    key: decodeData(record.key),
    value: decodeData(record.value),
    headers: record.headers.map(([name, value]) => [decodeName(decodeBytes(name)), decodeData(value)]),
  };
}

function decodeData(data: JsonData): Buffer | null {
  return data === null ? null : decodeBytes(data);
}

function decodeBytes(data: NonNullable<JsonData>): Buffer {
  return typeof data === 'string' ? Buffer.from(data) : Buffer.from(data.base64, 'base64');
}

function decodeName(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString();
  return Array.from(bytes, (byte) => String.fromCharCode(byte < 128 ? byte : escapeBase + byte)).join('');
}

/** Returns the JSON text for the arguments of `append`. They are `unknown`, because JavaScript has no types. */
export function encodeRecord(topic: unknown, value: unknown, options: unknown): string {
  if (typeof (topic as object | undefined)?.valueOf() !== 'string' && !Number.isInteger(topic)) {
    reject('the topic', topic, 'pass its name as a string');
  }
  if (!isObject(options) || Symbol.iterator in options) {
    reject('the third argument', options, 'pass options such as { key, headers }');
  }
  const { key = null, headers = [], partition, timestampMs, ...others } = options as Record<string, unknown>;
  const fields = new Map([
    ['key', JSON.stringify(encodeData('the key', key))],
    ['value', JSON.stringify(encodeData('the value', value))],
    ['headers', JSON.stringify(encodeHeaders(headers))],
  ]);
  if (partition !== undefined) fields.set('partition', encodeInteger('partition', partition));
  if (timestampMs !== undefined) fields.set('timestamp_ms', encodeTime('timestampMs', timestampMs));
  // A result of `records` is valid as options. The topic argument overrides its topic, and the broker assigns offsets.
  const isStored = others.topic !== undefined && others.offset !== undefined;
  for (const [name, option] of Object.entries(others)) {
    if (option === undefined || (name === 'topic' && (isStored || option === topic))) continue;
    if (name === 'offset') {
      if (!isStored) reject('the option "offset"', option, 'remove it, because the broker assigns offsets');
    } else if (name === 'value') {
      const [given, argument] = [option, value].map((data) => decodeData(encodeData('the option "value"', data)));
      const isEqual = given && argument ? given.equals(argument) : given === argument;
      if (!isEqual) reject('the option "value"', option, 'it differs from the second argument, so remove it');
    } else if (name === 'timestamp' || name === 'timestamp_ms') {
      if (fields.has(name)) reject(name, option, 'timestampMs is also set, so remove one of them');
      fields.set(name, encodeTime(name, option));
    } else {
      throw new TypeError(`cannot append: unknown option "${name}" (expected key, headers, partition or timestampMs)`);
    }
  }
  return `{${[...fields].map(([name, json]) => `"${name}":${json}`).join(',')}}`;
}

function encodeInteger(what: string, number: unknown): string {
  if (typeof number !== 'bigint' && !Number.isInteger(number)) reject(what, number, 'pass an integer');
  return String(number);
}

/** KafkaJS represents a timestamp as a string of digits. The broker parses other strings as ISO 8601. */
function encodeTime(what: string, time: unknown): string {
  if (typeof time === 'string') return /^-?\d+$/.test(time) ? String(BigInt(time)) : JSON.stringify(time);
  if (types.isDate(time)) return encodeInteger(what, time.getTime());
  return isObject(time) && 'toJSON' in time ? JSON.stringify(time) : encodeInteger(what, time);
}

function encodeHeaders(headers: unknown): JsonData[][] {
  const remedy = 'pass an object, a Map or an array of [name, value] pairs';
  if (!isObject(headers) || (!(Symbol.iterator in headers) && tagOf(headers) !== 'Object')) {
    reject('the option "headers"', headers, remedy);
  }
  const pairs = Symbol.iterator in headers ? [...(headers as Iterable<unknown>)] : Object.entries(headers);
  return pairs.flatMap((pair) => {
    if (!Array.isArray(pair) || pair.length !== 2) reject('an element of "headers"', pair, remedy);
    const [name, value] = pair as unknown[];
    // KafkaJS represents a repeated header as an array of its values.
    const isRepeated = Array.isArray(value) && !value.some((each) => typeof each === 'number');
    const values = isRepeated ? [...(value as unknown[])] : [value];
    return values.map((each) => [encodeName(name), encodeData(`the header ${inspect(name)}`, each)]);
  });
}

function encodeName(name: unknown): JsonData {
  if (name === null || name === undefined) reject('a header name', name, 'pass a string');
  if (typeof name === 'string' && !name.isWellFormed()) {
    const bytes = Buffer.from(name, 'latin1'); // keeps the low byte of each code unit
    if (decodeName(bytes) === name) return encodeBytes(bytes);
  }
  return encodeData('a header name', name);
}

function encodeData(what: string, data: unknown): JsonData {
  if (data === null) return null;
  if (data === undefined) reject(what, data, "pass null for no value, or '' for an empty one");
  if (typeof data === 'string') {
    if (data.isWellFormed()) return data;
    reject(what, data, 'UTF-8 cannot encode its lone surrogate, so pass well-formed text or a Buffer');
  }
  if (!isObject(data)) reject(what, data, 'pass String(x) for text, or a Buffer for a binary encoding');
  // These checks also recognize objects of another realm, such as Jest's sandbox; `instanceof` does not.
  if (types.isAnyArrayBuffer(data)) return encodeBytes(Buffer.from(data));
  if (ArrayBuffer.isView(data)) {
    if (types.isDataView(data) || (data as Uint8Array).BYTES_PER_ELEMENT === 1) {
      return encodeBytes(Buffer.from(data.buffer, data.byteOffset, data.byteLength));
    }
    reject(what, data, 'its elements are not bytes, so pass Buffer.from(x.buffer, x.byteOffset, x.byteLength)');
  }
  if (types.isDate(data)) reject(what, data, 'pass x.toISOString() or String(x.getTime())');
  if (types.isPromise(data)) reject(what, data, 'await it first');
  const bytes = bytesIn(data);
  if (bytes) return encodeBytes(bytes);
  const text = textOf(data);
  if (text !== undefined) return encodeData(what, text);
  reject(what, data, 'pass a string or a Buffer, such as JSON.stringify(x) or the output of a serializer');
}

function encodeBytes(bytes: Buffer): JsonData {
  return { base64: bytes.toString('base64') };
}

/** Accepts an array of bytes, and the JSON form of a Buffer. */
function bytesIn(data: object): Buffer | undefined {
  const array = 'type' in data && data.type === 'Buffer' && 'data' in data ? data.data : data;
  const isByte = (each: unknown) => typeof each === 'number' && each === (each & 255);
  return Array.isArray(array) && [...(array as unknown[])].every(isByte) ? Buffer.from(array) : undefined;
}

/** Accepts an object that defines a string as its primitive value, such as a decimal number of a library. */
function textOf(data: { valueOf?(): unknown; [Symbol.toPrimitive]?(hint: string): unknown }): string | undefined {
  return [data.valueOf?.(), data[Symbol.toPrimitive]?.('string')].find((each) => typeof each === 'string');
}

function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

function tagOf(value: object): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

function reject(what: string, actual: unknown, remedy: string): never {
  const shown = inspect(actual, { depth: 1, maxArrayLength: 5, maxStringLength: 60, breakLength: Infinity });
  throw new TypeError(`cannot append: ${what} is ${shown}; ${remedy}`);
}
