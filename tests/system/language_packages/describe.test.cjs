// The beforeAll of a Jest block does not see the data of earlier tests.
const { afterAll, beforeAll, describe, expect, jest: mocks, test } = require('@jest/globals');
const { Broker } = require('@eventlog/broker');
const describeTests = require('./describe-tests.cjs');

mocks.setTimeout(60_000);

describeTests(new Broker(), { afterAll, beforeAll, describe, expect, test });
