/** Controls a broker with JSON over HTTP, on the same port that Kafka clients use. */
/// <reference types="node" preserve="true" />
import { readFile, writeFile } from 'node:fs/promises';
import { request as httpRequest } from 'node:http';

/** A fault to inject, and the requests that it applies to. API and error names are Kafka's. */
export interface Fault {
  /** "Produce", "Fetch", "JoinGroup". Default: every request except ApiVersions, which a client sends first. */
  api?: string;
  /** Only requests that name this topic. */
  topic?: string;
  /** Only requests of this client. */
  clientId?: string;
  /** Only requests to this broker. */
  broker?: number;
  /** The number of requests to affect. Default 1; Infinity affects all until `heal` or `reset`. */
  times?: number;
  /** Responds with this error, such as "NOT_LEADER_OR_FOLLOWER", without executing the request. */
  error?: string;
  /** Delays the response by this many milliseconds. */
  delayMs?: number;
  /**
   * Closes the connection instead of responding. Without `error` the request has been executed, but the client cannot
   * know that.
   */
  disconnect?: boolean;
}

/** A request that a client has sent. */
export interface ClientRequest {
  /** "Produce" */
  api: string;
  version: number;
  clientId: string;
  /** All its fields: { acks: -1, topics: [...], ... } */
  // eslint-disable-next-line @typescript-eslint/no-explicit-any -- each API has fields of its own
  body: any;
}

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
  headers: [name: string, value: Buffer | null][];
}

export interface AppendOptions {
  key?: Data;
  headers?: Record<string, Data>;
  /** Default: chosen by the key. */
  partition?: number;
  /** Default: the current time. */
  timestampMs?: number;
}

/** Strings are stored as UTF-8. */
export type Data = string | Uint8Array | null;

/** Bytes that are not valid UTF-8 are encoded as base64. */
type JsonData = string | { base64: string } | null;

const always = 2 ** 31 - 1;

/**
 * A handle to a broker that `eventlog serve --memory` runs. If the broker rejects a call, its promise has the reason.
 */
export class Broker {
  /** For `brokers` of a client: "127.0.0.1:43121". */
  readonly address: string;

  /** The address defaults to KAFKA_BOOTSTRAP_SERVERS. */
  constructor(address = process.env.KAFKA_BOOTSTRAP_SERVERS) {
    if (!address) {
      throw new Error(
        "there is no broker: KAFKA_BOOTSTRAP_SERVERS is not set. Jest's config needs `testEnvironment: " +
          "'@eventlog/broker/jest-environment'`, and Vitest's needs `setupFiles: ['@eventlog/broker/vitest']`",
      );
    }
    this.address = address;
  }

  /** The URL of the broker's Schema Registry: "http://127.0.0.1:43121". */
  get schemaRegistryUrl(): string {
    return `http://${this.address}`;
  }

  /** Applies a fault to the next matching requests. */
  async inject({ clientId, delayMs, times = 1, ...fault }: Fault): Promise<void> {
    await this.#call('POST', '/faults', {
      client_id: clientId,
      delay_ms: delayMs,
      times: Math.min(times, always),
      ...fault, // last, so that the broker's own field names and misspelled ones reach it
    });
  }

  /** Returns the faults that are not used up yet. */
  async faults(): Promise<Required<Fault>[]> {
    const faults = (await this.#call('GET', '/faults')) as (Required<Fault> & { client_id: string; delay_ms: number })[];
    return faults.map(({ client_id, delay_ms, times, ...fault }) => ({
      ...fault,
      clientId: client_id,
      delayMs: delay_ms,
      times: times === always ? Infinity : times,
    }));
  }

  /** Removes all faults. */
  async heal(): Promise<void> {
    await this.#call('DELETE', '/faults');
  }

  /** Returns the client requests received so far, for this API or for all. */
  async requests(api = ''): Promise<ClientRequest[]> {
    const query = new URLSearchParams({ api });
    const requests = (await this.#call('GET', `/requests?${query}`)) as (ClientRequest & { client_id: string })[];
    return requests.map(({ client_id, ...request }) => ({ ...request, clientId: client_id }));
  }

  /** Creates a topic with Kafka's configs: { 'cleanup.policy': 'compact' }. */
  async createTopic(
    name: string,
    partitions = 1,
    configs: Record<string, string | number | boolean> = {},
  ): Promise<void> {
    await this.#call('POST', '/topics', { name, partitions, configs });
  }

  /** Appends a record, as a producer would. */
  async append(topic: string, value: Data, options: AppendOptions = {}): Promise<RecordMetadata> {
    const { key = null, headers = {}, timestampMs, ...others } = options;
    const [appended] = (await this.#call('POST', `/topics/${encodeURIComponent(topic)}`, {
      key: toJson(key),
      value: toJson(value),
      headers: Object.entries(headers).map(([name, header]) => [name, toJson(header)]),
      timestamp_ms: timestampMs,
      ...others,
    })) as [RecordMetadata];
    return appended;
  }

  /** Returns the committed records, sorted by partition and offset. */
  async records(topic: string): Promise<StoredRecord[]> {
    const records = (await this.#call('GET', `/records?${new URLSearchParams({ topic })}`)) as JsonRecord[];
    return records.map(({ partition, offset, timestamp_ms, key, value, headers }) => ({
      topic,
      partition,
      offset,
      timestampMs: timestamp_ms,
      key: toBytes(key),
      value: toBytes(value),
      headers: headers.map(([name, header]) => [String(toBytes(name)), toBytes(header)]),
    }));
  }

  /**
   * Waits until the topic has at least `count` records, and returns them. After the timeout it rejects with the records
   * that did arrive. Jest and Vitest time out a test after 5 s; their fake timers do not affect this wait.
   */
  async waitFor(topic: string, count = 1, { timeoutMs = 4000 } = {}): Promise<StoredRecord[]> {
    await this.#call('POST', '/wait', { topic, count, timeout_ms: timeoutMs });
    return this.records(topic);
  }

  /** Creates the topics and appends the records of a JSON Lines file: {"topic": "orders", "value": "order-1"}. */
  async load(file: string | URL): Promise<void> {
    await this.#send('POST', '/records.jsonl', await readFile(file), `${String(file)}: `);
  }

  /** Writes the records of these topics, or of all topics, to a file for `load`. */
  async save(file: string | URL, ...topics: string[]): Promise<void> {
    const query = new URLSearchParams(topics.map((topic) => ['topic', topic]));
    await writeFile(file, await this.#send('GET', `/records.jsonl?${query}`));
  }

  /** Advances time: records expire, members without heartbeats are removed, and timed-out transactions are aborted. */
  async advance(ms: number): Promise<void> {
    await this.#call('POST', '/time', { advance_ms: ms });
  }

  /** Makes another broker the leader of a partition. Clients have to find it. */
  async moveLeader(topic: string, partition: number, broker: number): Promise<void> {
    await this.#call('POST', '/leaders', { topic, partition, broker });
  }

  /** Makes another broker the coordinator of a group or of a transactional id. */
  async moveCoordinator(key: string, broker: number): Promise<void> {
    await this.#call('POST', '/coordinators', { key, broker });
  }

  /** Restores the initial state, except for the time. */
  async reset(): Promise<void> {
    await this.#call('POST', '/reset');
  }

  async #call(method: string, path: string, body?: object): Promise<unknown> {
    return JSON.parse(await this.#send(method, path, body && JSON.stringify(body)));
  }

  /** Avoids `fetch`, which takes 100 ms to load and which tests mock. `about` is the prefix of an error message. */
  async #send(method: string, path: string, body?: string | Buffer, about = ''): Promise<string> {
    const [status, text] = await new Promise<[number | undefined, string]>((resolve, reject) => {
      const options = { method, agent: false }; // Node's default agent may use a proxy from the environment
      const request = httpRequest(`http://${this.address}${path}`, options, (response) => {
        let text = '';
        response.setEncoding('utf8');
        response.on('data', (part: string) => (text += part));
        response.on('end', () => resolve([response.statusCode, text]));
        response.on('error', reject);
      });
      request.on('error', reject);
      request.end(body);
    });
    if (status !== 200) throw new Error(about + (JSON.parse(text) as { error: string }).error);
    return text;
  }
}

interface JsonRecord extends RecordMetadata {
  timestamp_ms: number;
  key: JsonData;
  value: JsonData;
  headers: [JsonData, JsonData][];
}

function toJson(data: Data): JsonData {
  return data === null || typeof data === 'string' ? data : { base64: Buffer.from(data).toString('base64') };
}

function toBytes(data: JsonData): Buffer | null {
  if (data === null) return null;
  return typeof data === 'string' ? Buffer.from(data) : Buffer.from(data.base64, 'base64');
}
