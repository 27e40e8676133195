/** For `setupFiles` of Vitest: each worker has its own broker, which is reset before each test. */
import { beforeEach } from 'vitest';
import setUp from './global-setup.js';
import { Broker } from './index.js';

// A worker that runs several files without isolation keeps their modules loaded, so the address must
// not change.
await setUp();
const broker = new Broker();
beforeEach(() => broker.reset());
