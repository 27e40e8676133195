// The beforeAll or aroundAll of a Vitest block does not see the data of earlier tests.
import { Broker } from '@eventlog/broker';
import { afterAll, aroundAll, beforeAll, describe, expect, test } from 'vitest';
import describeTests from './describe-tests.cjs';

const broker = new Broker();

describeTests(broker, { afterAll, beforeAll, describe, expect, test });

describe('a block with aroundAll', () => {
  aroundAll(async (runSuite) => {
    await broker.saveBaseline();
    await runSuite();
    await broker.dropBaseline();
  });

  test('a test finds an empty broker', async () => expect(await broker.records('prices')).toEqual([]));
});
