// Concurrent Jest tests keep their records. Jest 29 starts them with the file, and Jest 30 in their place.
const { expect, jest: mocks, test } = require('@jest/globals');
const { Broker } = require('@eventlog/broker');
const concurrentTests = require('./concurrent-tests.cjs');

const { shops, expectEmptyBroker, expectKeptRecord } = concurrentTests(new Broker(), expect);

mocks.setTimeout(60_000);

test('a sequential test before concurrent tests finds an empty broker', expectEmptyBroker);

test.concurrent.each(shops)('shop %i keeps its record while other tests start and finish', expectKeptRecord);

test.concurrent.skip('a skipped test does not count as running', async () => {});
test.todo('a planned test does not count as running');

test.each([1, 2])('sequential test %i after concurrent tests finds an empty broker', expectEmptyBroker);
