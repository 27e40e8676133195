/**
 * The script that `startBroker` runs: `node serve.js serve --memory --brokers=3 --topic=orders:4`. It provides the
 * sockets for broker.wasm, and prints their address as `eventlog serve` does.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { systemFor } from './wasi.js';

/** The module's exports, described in src/test_broker/wasm/exports.cc. */
interface Exports {
  memory: WebAssembly.Memory;
  _initialize(): void;
  room(size: number): number;
  add_port(port: number): void;
  add_option(size: number): void;
  set_num_partitions(count: number): void;
  disable_auto_create(): void;
  start(brokers: number): number;
  connect(port: number): number;
  receive(connection: number, size: number): void;
  run(): number;
}

const maxBrokers = 100;
const reset = 2; // of src/test_broker/wasm/host.h

class Host {
  readonly #wasm: Exports;
  readonly #sockets = new Map<number, Socket>();
  readonly #servers = new Map<number, Server>();
  #timer: NodeJS.Timeout | undefined;
  #isPlanned = false;

  constructor(module: WebAssembly.Module) {
    const instance = new WebAssembly.Instance(module, {
      wasi_snapshot_preview1: systemFor(module, () => this.#wasm.memory.buffer),
      host: { send: this.#send.bind(this), listen: this.#setListening.bind(this) },
    });
    this.#wasm = instance.exports as unknown as Exports;
    this.#wasm._initialize();
  }

  /** Call it before `start`. */
  disableAutoCreate(): void {
    this.#wasm.disable_auto_create();
  }

  /** Returns the port of the address. The brokers use the ports from `port` on, or any free ports if it is 0. */
  async start(options: string[], brokers: number, numPartitions: number, port: number): Promise<number> {
    const ports: number[] = [];
    const count = Math.min(brokers, maxBrokers) + (brokers > 1 ? 1 : 0);
    for (let i = 0; i < count; ++i) ports.push(await this.#listen(i === 0 ? port : 0));
    for (const option of options) this.#wasm.add_option(this.#put(Buffer.from(option)));
    this.#wasm.set_num_partitions(numPartitions);
    const wrong = this.#wasm.start(brokers);
    if (wrong === 0) return ports[0];
    const text = Buffer.from(this.#wasm.memory.buffer, wrong >>> 0);
    throw new Error(text.toString('utf8', 0, text.indexOf(0)));
  }

  async #listen(wanted: number): Promise<number> {
    const server = createServer({ noDelay: true, allowHalfOpen: true });
    await once(server.listen(wanted, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    server.on('connection', (socket) => this.#accept(socket, port));
    this.#servers.set(port, server);
    this.#wasm.add_port(port);
    return port;
  }

  #setListening(port: number, listens: number): void {
    const server = this.#servers.get(port);
    if (listens) server?.listen(port, '127.0.0.1');
    else server?.close();
  }

  #accept(socket: Socket, port: number): void {
    const connection = this.#wasm.connect(port);
    const receive = (bytes: Buffer) => {
      this.#wasm.receive(connection, this.#put(bytes));
      this.#plan();
    };
    this.#sockets.set(connection, socket);
    socket.on('data', receive);
    socket.on('end', () => receive(Buffer.alloc(0)));
    socket.on('error', () => {}); // 'close' follows
    socket.on('close', () => {
      this.#sockets.delete(connection);
      receive(Buffer.alloc(0));
    });
    this.#plan();
  }

  #put(bytes: Buffer): number {
    const room = this.#wasm.room(bytes.length); // call this first, because the memory may grow
    new Uint8Array(this.#wasm.memory.buffer, room >>> 0, bytes.length).set(bytes);
    return bytes.length;
  }

  #send(connection: number, bytes: number, size: number, ending: number): void {
    const socket = this.#sockets.get(connection);
    if (ending === reset) return void socket?.resetAndDestroy();
    if (size > 0) socket?.write(Buffer.from(new Uint8Array(this.#wasm.memory.buffer, bytes >>> 0, size)));
    if (ending) socket?.end();
  }

  /** Schedules one run of the broker for all input that has arrived on any socket. */
  #plan(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    setImmediate(() => {
      this.#isPlanned = false;
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#plan(), this.#wasm.run());
    });
  }
}

async function serve(): Promise<void> {
  const { values } = parseArgs({
    allowPositionals: true,
    options: {
      memory: { type: 'boolean' },
      brokers: { type: 'string', default: '1' },
      'num-partitions': { type: 'string', default: '1' },
      'no-auto-create-topics': { type: 'boolean' },
      topic: { type: 'string', multiple: true, default: [] },
      config: { type: 'string', multiple: true, default: [] },
      user: { type: 'string', multiple: true, default: [] },
      acl: { type: 'string', multiple: true, default: [] },
      'until-input-ends': { type: 'boolean' },
    },
  });
  // The only portable way to detect that the parent process has exited.
  if (values['until-input-ends']) {
    // Deno emits only 'end'.
    for (const event of ['end', 'close']) process.stdin.resume().on(event, () => process.exit(0));
  }
  const numPartitions = Number(values['num-partitions']);
  // WebAssembly would truncate any other number.
  if (numPartitions !== (numPartitions | 0)) {
    throw new Error(`--num-partitions must be a 32-bit integer, not ${values['num-partitions']}`);
  }
  const host = new Host(new WebAssembly.Module(readFileSync(join(__dirname, 'broker.wasm'))));
  if (values['no-auto-create-topics']) host.disableAutoCreate();
  const port = Number(process.env.EVENTLOG_LISTEN?.split(':').at(-1) || 0);
  const repeatable = ['topic', 'config', 'user', 'acl'] as const;
  const options = repeatable.flatMap((name) => values[name].map((value) => `--${name}=${value}`));
  console.log(`127.0.0.1:${await host.start(options, Number(values.brokers), numPartitions, port)}`);
}

serve().catch((error: Error) => {
  console.error(error.message);
  process.exit(1);
});
