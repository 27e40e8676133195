/** The WASI calls that the broker needs. Node's own `node:wasi` is experimental. */
import { randomFillSync } from 'node:crypto';
import { writeSync } from 'node:fs';

type Call = (...values: never[]) => number;

const badDescriptor = 8;

/** Returns the functions that this module imports from WASI: time, random numbers, and error output. */
export function systemFor(module: WebAssembly.Module, memory: () => ArrayBuffer): Record<string, Call> {
  const calls: Record<string, Call> = {
    clock_time_get(clock: number, _precision: bigint, to: number) {
      const nanoseconds = clock === 0 ? BigInt(Date.now()) * 1_000_000n : process.hrtime.bigint();
      new DataView(memory()).setBigUint64(to >>> 0, nanoseconds, true);
      return 0;
    },
    random_get(to: number, size: number) {
      randomFillSync(new Uint8Array(memory(), to >>> 0, size));
      return 0;
    },
    environ_sizes_get(count: number, size: number) {
      for (const to of [count, size]) new DataView(memory()).setUint32(to >>> 0, 0, true);
      return 0;
    },
    fd_write(_descriptor: number, pieces: number, count: number, written: number) {
      const numbers = new Uint32Array(memory(), pieces >>> 0, 2 * count);
      let size = 0;
      for (let i = 0; i < count; ++i) size += writeSync(2, new Uint8Array(memory(), numbers[2 * i], numbers[2 * i + 1]));
      new DataView(memory()).setUint32(written >>> 0, size, true);
      return 0;
    },
    proc_exit: (code: number) => process.exit(code),
  };
  const wanted = WebAssembly.Module.imports(module);
  return Object.fromEntries(wanted.map(({ name }) => [name, calls[name] ?? (() => badDescriptor)]));
}
