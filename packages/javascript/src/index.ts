/** A Kafka broker in memory for tests, which misbehaves when a test wants it to. */
import { spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Broker } from './broker.js';
import { passProxy } from './proxy.js';

export * from './broker.js';

export interface BrokerOptions {
  /** Names and numbers of partitions: { orders: 4 }. These topics are there after each reset, too. */
  topics?: Record<string, number>;
  /** How many brokers clients see, 1 to 100. They share the records. */
  brokers?: number;
}

/** A broker of this process: it ends with it, or before by `close`. */
export interface StartedBroker extends Broker {
  /** Throws if the broker has ended by itself, with what it has said. */
  close(): void;
}

/** Starts a broker, which is empty. Where the environment names a proxy, it adds 127.0.0.1 to NO_PROXY. */
export async function startBroker({ topics = {}, brokers = 1 }: BrokerOptions = {}): Promise<StartedBroker> {
  passProxy(process.env);
  const names = Object.entries(topics).map(([name, partitions]) => `--topic=${name}:${partitions}`);
  const [program, ...words] = command(['serve', '--memory', `--brokers=${brokers}`, ...names]);
  const child = spawn(program, words, {
    // Apart from the terminal: Ctrl-C would take the broker from tests that are still cleaning up.
    detached: true,
    windowsHide: true,
    // Loaders and inspectors are meant for the tests. An editor that runs them by Electron is no Node without the other.
    env: { ...process.env, NODE_OPTIONS: undefined, NODE_V8_COVERAGE: '', ELECTRON_RUN_AS_NODE: '1' },
  });
  let said = '';
  child.stderr.on('data', (text) => (said += text));
  const address = await new Promise<string>((resolve, reject) => {
    createInterface(child.stdout).once('line', resolve);
    child.once('error', reject);
    child.once('close', () => reject(new Error(`the broker did not start: ${said.trim()}`)));
  });
  // It does not keep this process from ending.
  for (const handle of [child, ...(child.stdio.slice(0, 3) as Socket[])]) handle.unref();
  return Object.assign(new Broker(address), {
    close() {
      if (!child.killed && !child.kill()) throw new Error(`the broker has ended by itself: ${said.trim()}`);
    },
  });
}

/** A broker ends with this process, also if that is killed: ours with its input, `eventlog` with its reader. */
function command(words: string[]): string[] {
  const other = process.env.EVENTLOG_PROGRAM;
  if (!other) return [process.execPath, join(__dirname, 'serve.js'), ...words, '--until-input-ends'];
  return /\.[cm]?js$/.test(other) ? [process.execPath, other, ...words] : [other, ...words]; // Windows knows no #!
}
