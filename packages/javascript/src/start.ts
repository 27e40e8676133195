/** Starts the process of a broker. */
import { spawn } from 'node:child_process';
import { createServer, type Server } from 'node:http';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Broker } from './broker.js';
import { passProxy } from './proxy.js';

export interface BrokerOptions {
  /** Topic names and partition counts: { orders: 4 }. These topics are recreated after each reset. */
  topics?: Record<string, number>;
  /** How many brokers clients see, 1 to 100. They share the records. */
  brokers?: number;
  /** Kafka's num.partitions: the partition count of topics that are created without one. Default 1. */
  numPartitions?: number;
  /** Kafka's auto.create.topics.enable: whether a client creates a topic by using it. Default true. */
  autoCreateTopics?: boolean;
  /** Kafka's broker configs: { 'min.insync.replicas': 2 }. */
  settings?: Record<string, string | number | boolean>;
  /** User names and passwords. Kafka clients must then log in with SASL. */
  users?: Record<string, string>;
  /** Rules such as 'allow ann Read,Describe topic orders'. Without any, the users may do everything. */
  acls?: string[];
}

/** A broker started by this process. It stops on `close`, or when this process exits. */
export interface StartedBroker extends Broker {
  /** Stops the broker. Throws with the broker's error output if it has already exited. */
  close(): void;
}

/** Starts an empty broker. If the environment configures a proxy, adds 127.0.0.1 to NO_PROXY. */
export async function startBroker(options: BrokerOptions = {}): Promise<StartedBroker> {
  const { topics = {}, brokers = 1, numPartitions, autoCreateTopics = true, settings = {}, users = {} } = options;
  passProxy(process.env);
  const flags = Object.entries(topics).map(([name, partitions]) => `--topic=${name}:${partitions}`);
  if (numPartitions !== undefined) flags.push(`--num-partitions=${numPartitions}`);
  if (!autoCreateTopics) flags.push('--no-auto-create-topics');
  for (const [name, value] of Object.entries(settings)) flags.push(`--config=${name}=${value}`);
  for (const [name, password] of Object.entries(users)) flags.push(`--user=${name}:${password}`);
  for (const rule of options.acls ?? []) flags.push(`--acl=${rule}`);
  const [program, ...words] = command(['serve', '--memory', `--brokers=${brokers}`, ...flags]);
  const child = spawn(program, words, {
    // Detach from the terminal, or Ctrl-C would kill the broker while tests are still cleaning up.
    detached: true,
    windowsHide: true,
    // Loaders and inspectors are meant for the tests only. An Electron-based editor needs ELECTRON_RUN_AS_NODE.
    env: { ...process.env, NODE_OPTIONS: undefined, NODE_V8_COVERAGE: '', ELECTRON_RUN_AS_NODE: '1' },
  });
  let stderr = '';
  child.stderr.on('data', (text) => (stderr += text));
  const address = await new Promise<string>((resolve, reject) => {
    createInterface(child.stdout).once('line', resolve);
    child.once('error', reject);
    child.once('close', () => reject(new Error(`the broker did not start: ${stderr.trim()}`)));
  });
  // The broker must not keep this process alive. In Bun, the stdin of a child has no `unref`.
  for (const handle of [child, ...(child.stdio.slice(0, 3) as Partial<Socket>[])]) handle.unref?.();
  const describeExit = () =>
    `the broker exited unexpectedly: ${stderr.trim() || 'no error output'} ` +
    `(${child.signalCode ?? `exit code ${child.exitCode}`})`;
  let exitReport: Server | undefined;
  child.once('close', () => {
    if (!child.killed) exitReport = serveError(address, describeExit());
  });
  return Object.assign(new Broker(address), {
    close() {
      exitReport?.close();
      if (!child.killed && !child.kill()) throw new Error(describeExit());
    },
  });
}

/** Responds to every call at a dead broker's address with `error`, so that other processes also receive it. */
function serveError(address: string, error: string): Server {
  const server = createServer((request, response) => {
    request.resume().on('end', () => response.writeHead(503).end(JSON.stringify({ error })));
  });
  server.on('clientError', (_, socket) => socket.destroy()); // a Kafka client
  server.on('error', () => {}); // the port is in use, so calls report only that they failed
  return server.listen(Number(address.split(':').at(-1)), '127.0.0.1').unref();
}

/** A broker exits even if this process is killed: serve.js when its stdin closes, `eventlog` when its stdout does. */
function command(words: string[]): string[] {
  const other = process.env.EVENTLOG_PROGRAM;
  if (!other) return [process.execPath, join(__dirname, 'serve.js'), ...words, '--until-input-ends'];
  return /\.[cm]?js$/.test(other) ? [process.execPath, other, ...words] : [other, ...words]; // Windows has no #!
}
