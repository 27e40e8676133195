/** Controls a broker with JSON over HTTP, on the same port that Kafka clients use. */
/// <reference types="node" preserve="true" />
import { readFile, writeFile } from 'node:fs/promises';
import { types } from 'node:util';
import { send } from './http.js';
import { decodeRecord, encodeRecord, type JsonRecord, type RecordMetadata, type StoredRecord } from './record-json.js';
import { countRunningTests } from './running-tests.js';

export type { RecordMetadata, StoredRecord };

/** A fault to inject, and the requests that it applies to. API and error names are Kafka's. */
export interface Fault {
  /** "Produce", "Fetch", "JoinGroup". Default: every request except ApiVersions, which a client sends first. */
  api?: string;
  /** Only this topic. The other topics of a request are served as usual. */
  topic?: string;
  /** Only this partition of `topic`. */
  partition?: number;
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

/** A fault that is not used up yet. */
export type PendingFault = Required<Omit<Fault, 'partition'>> & Pick<Fault, 'partition'>;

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

/** A result of `records` is valid as options. */
export interface AppendOptions {
  key?: Data;
  /** An object, a Map or [name, value] pairs. An array of values repeats the header. `undefined` is rejected. */
  headers?: Record<string, Data | Data[] | undefined> | Iterable<readonly [string | Uint8Array, Data]>;
  /** Default: chosen by the key. A BigInt is also accepted at run time. */
  partition?: number;
  /** Default: the current time. */
  timestampMs?: number | bigint | Date;
}

/** Strings are stored as UTF-8. */
export type Data = string | Uint8Array | ArrayBuffer | DataView | null;

/** Jest and Vitest time out a test after 5 s, and their error would hide the reason that the broker reports. */
const defaultTimeoutMs = 4000;
const always = 2 ** 31 - 1;

/**
 * A handle to a broker that `eventlog serve --memory` runs. If the broker rejects a call, its promise has the reason.
 * If the broker's process dies, every call rejects with its error output, and its exit code or signal.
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

  /** Returns the addresses of all brokers, for clients that start while broker 1 is stopped. */
  async addresses(): Promise<string[]> {
    return ((await this.#call('GET', '/brokers')) as { address: string }[]).map(({ address }) => address);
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
  async faults(): Promise<PendingFault[]> {
    const faults = (await this.#call('GET', '/faults')) as (PendingFault & { client_id: string; delay_ms: number })[];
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

  /** Creates a topic with Kafka's configs: { 'cleanup.policy': 'compact' }. Default partitions: `numPartitions`. */
  async createTopic(
    name: string,
    partitions?: number,
    configs: Record<string, string | number | boolean> = {},
    replicationFactor?: number,
  ): Promise<void> {
    const entries: unknown = types.isMap(configs) ? Object.fromEntries(configs) : configs; // JSON.stringify drops a Map
    await this.#call('POST', '/topics', { name, partitions, configs: entries, replication_factor: replicationFactor });
  }

  /**
   * Appends a record, as a producer would. The value, key and header values are strings, bytes (also as an array of
   * bytes) or null, which differs from ''. Input that cannot be stored as given rejects with a TypeError that states
   * the remedy: numbers, booleans, dates and other objects, typed arrays with wider elements, lone surrogates,
   * `undefined` (except as the key), unknown options, and a partition or timestamp that is NaN or a fraction.
   */
  async append(topic: string, value: Data, options: AppendOptions = {}): Promise<RecordMetadata> {
    const record = encodeRecord(topic, value, options);
    const response = await this.#send('POST', `/topics/${encodeURIComponent(topic)}`, record);
    return (JSON.parse(response) as [RecordMetadata])[0];
  }

  /** Returns the committed records, sorted by partition and offset. */
  async records(topic: string): Promise<StoredRecord[]> {
    const records = (await this.#call('GET', `/records?${new URLSearchParams({ topic })}`)) as JsonRecord[];
    return records.map((record) => decodeRecord(topic, record));
  }

  /**
   * Waits until the topic has at least `count` records, and returns them. After the timeout it rejects with the records
   * that did arrive. Fake timers do not affect this wait or the two below.
   */
  async waitFor(topic: string, count = 1, { timeoutMs = defaultTimeoutMs } = {}): Promise<StoredRecord[]> {
    await this.#call('POST', '/wait', { topic, count, timeout_ms: timeoutMs });
    return this.records(topic);
  }

  /**
   * Waits until the group has at least `members` members, and they have their partitions and starting offsets, so that
   * they receive every record appended afterwards. After the timeout it rejects with the state of the group.
   */
  async waitForAssignment(group: string, members = 1, { timeoutMs = defaultTimeoutMs } = {}): Promise<void> {
    await this.#call('POST', '/wait/assignment', { group, members, timeout_ms: timeoutMs });
  }

  /** Waits until the group has committed all records of its topics. After the timeout it rejects with the lag. */
  async waitForCommits(group: string, { timeoutMs = defaultTimeoutMs } = {}): Promise<void> {
    await this.#call('POST', '/wait/commits', { group, timeout_ms: timeoutMs });
  }

  /** Creates the topics and appends the records of a JSON Lines file: {"topic": "orders", "value": "order-1"}. */
  async load(file: string | URL): Promise<void> {
    const response = await this.#send('POST', '/records.jsonl', await readFile(file), `${String(file)}: `);
    const { warning } = JSON.parse(response) as { warning?: string };
    if (warning) process.emitWarning(`${String(file)}: ${warning}`);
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

  /** Stops a broker until `startBroker` or `reset`. It refuses Kafka clients, and others take over its roles. */
  async stopBroker(broker = 1): Promise<void> {
    await this.#call('POST', '/brokers/stop', { broker });
  }

  /** Starts a stopped broker. It is in sync immediately. */
  async startBroker(broker = 1): Promise<void> {
    await this.#call('POST', '/brokers/start', { broker });
  }

  /**
   * Restores the newest baseline, or else the initial state, except for the time. In Vitest and Jest, rejects while
   * several tests are running, and the reset before a test is skipped if another test is running. Other runners do not
   * detect concurrent tests.
   */
  async reset(): Promise<void> {
    const running = countRunningTests(this.address);
    if (running > 1) {
      throw new Error(
        `cannot reset the broker: ${running} concurrent tests are using it, and would lose their records. ` +
          'Give each of them its own topics, or run them sequentially',
      );
    }
    await this.#call('POST', '/reset');
  }

  /**
   * Saves the current topics, records, committed offsets and schemas as the state that each later reset restores. Each
   * test file starts with no baselines and no records, even with Vitest's `isolate: false`. To limit a baseline to one
   * `describe` block, call `dropBaseline` in its `afterAll`.
   */
  async saveBaseline(): Promise<void> {
    await this.#call('POST', '/baselines');
  }

  /** Drops the newest baseline, so that later resets restore the previous one. Rejects if there is none. */
  async dropBaseline(): Promise<void> {
    await this.#call('DELETE', '/baselines');
  }

  /** Returns the number of saved baselines. */
  async baselineCount(): Promise<number> {
    return ((await this.#call('GET', '/baselines')) as { count: number }).count;
  }

  async #call(method: string, path: string, body?: object): Promise<unknown> {
    return JSON.parse(await this.#send(method, path, body && JSON.stringify(body)));
  }

  /** `about` is the prefix of an error message. */
  async #send(method: string, path: string, body?: string | Buffer, about = ''): Promise<string> {
    const response = await send({ address: this.address, method, path, body });
    if (response.status !== 200) throw new Error(about + (JSON.parse(response.body) as { error: string }).error);
    return response.body;
  }
}
