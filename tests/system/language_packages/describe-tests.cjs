// The tests that describe.test.cjs runs under Jest, and describe.vitest.mjs under Vitest.
module.exports = (broker, { afterAll, beforeAll, describe, expect, test }) => {
  const values = async () => (await broker.records('prices')).map(({ value }) => String(value));
  const seed = (value) => {
    beforeAll(() => broker.append('prices', value));
    beforeAll(() => broker.saveBaseline());
    afterAll(() => broker.dropBaseline());
  };
  const finds = (...expected) =>
    test(`a test finds only [${expected}]`, async () => {
      expect((await values()).sort()).toEqual(expected.toSorted());
      await broker.append('prices', 'left behind');
    });

  finds();

  describe('a block after a test', () => {
    seed('outer');
    finds('outer');

    describe('a nested block', () => {
      afterAll(async () => expect(await values()).toContain('left behind'));
      seed('inner');
      finds('outer', 'inner');
    });
  });

  describe('a block after one with a baseline', () => {
    beforeAll(() => broker.append('prices', 'unsaved'));

    describe('a nested block that saves the data of the enclosing beforeAll', () => {
      seed('inner');
      finds('unsaved', 'inner');
    });
  });
};
