/**
 * Sends HTTP requests from a worker thread. In the thread of the tests, libraries such as msw and nock replace `fetch`,
 * `node:http` and even `Socket.prototype.connect`, and fake timers can stall sockets.
 */
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';

export interface HttpRequest {
  address: string;
  method: string;
  path: string;
  body?: string | Uint8Array;
}

export interface HttpResponse {
  status: number | undefined;
  body: string;
}

export type WorkerMessage =
  | { id: number; response: HttpResponse }
  | { id: number; error: { message: string; code?: string } }
  | 'idle';

const pending = new Map<number, { resolve(response: HttpResponse): void; reject(error: Error): void }>();
let nextId = 0;
let current: Worker | undefined;

export function send(request: HttpRequest): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    current ??= startWorker();
    current.postMessage([nextId, request]);
    current.ref();
    pending.set(nextId++, { resolve, reject });
  });
}

function startWorker(): Worker {
  // The command line and NODE_OPTIONS may preload mocks.
  const worker = new Worker(join(__dirname, 'http-worker.js'), { execArgv: [], env: {} });
  worker.on('message', (message: WorkerMessage) => {
    if (message !== 'idle') {
      const call = pending.get(message.id);
      pending.delete(message.id);
      if ('response' in message) call?.resolve(message.response);
      else call?.reject(Object.assign(new Error(message.error.message), { code: message.error.code }));
      if (pending.size === 0) worker.unref();
    } else if (pending.size === 0 && worker === current) {
      // Jest loads this module once for each test file, so idle threads would accumulate.
      current = undefined;
      void worker.terminate();
    }
  });
  worker.on('error', (error: Error) => {
    if (worker !== current) return;
    current = undefined;
    for (const call of pending.values()) call.reject(error);
    pending.clear();
  });
  return worker;
}
