#!/usr/bin/env bash
# javascript.sh SOURCE TOOL VERSION: installs the npm package from its file into a new folder, as a user does, and
# runs the suite of examples/clients, the documentation's examples and the package's own tests.
. "$(dirname "$0")/as_user.sh"

EVENTLOG_OWNER=$source/tests/system/language_packages/owner.conf "$source/packages/javascript/build" "$programs" "$version" "$work"
cd "$work"
npm publish --dry-run --offline ./*.tgz >published.txt 2>&1 && grep -q "public access" published.txt ||
  fail "$(cat published.txt)"
! grep -i "warn.*correct" published.txt || fail "npm would change package.json"
mkdir suite page package hooks
cp "$source/examples/clients/package.json" .
cp "$source"/examples/clients/*.js suite
cp "$source/examples/clients/orders.js" "$source"/tests/system/language_packages/{test_data.test,node_runner}.mjs page
cp "$source"/tests/system/language_packages/*.test.cjs package
cp "$source"/tests/system/language_packages/*vitest*.mjs hooks
for folder in package hooks; do cp "$source"/tests/system/language_packages/*-tests.cjs $folder; done
cp hooks/baseline.vitest.mjs hooks/baseline-again.vitest.mjs
# A documentation block starts with its file name, or else is appended to the tests. test_data.test.mjs loads
# the first fixture.
awk '
  /^```js$/ { getline; file = "page/" ($1 == "//" ? $2 : "orders.test.js"); sub(/;$/, "", file) }
  /^```jsonl$/ && !fixtures++ { file = "page/orders.jsonl"; next }
  /^```$/ { file = "" }
  file { print >file }' "$source/docs/guides/javascript.md" "$source/docs/reference/test-broker.md"
mv page/jest.config.js package/jest.config.cjs

quietly=(--silent --no-audit --no-fund --ignore-scripts)
npm install "${quietly[@]}" --save-dev ./*.tgz jest@29 @confluentinc/schemaregistry msw@3 nock@15
grep -q "=== abseil" node_modules/@eventlog/broker/LICENSE || fail "the licenses of libraries are missing"
PATH=$work/node_modules/.bin:$PATH
(cd package && jest --testRegex 'test.cjs$')
echo "test('an order', () => {})" >silent.test.js
(jest silent --setupFilesAfterEnv @eventlog/broker/jest || true) 2>&1 |
  grep -q "before version 30, Jest needs .testEnvironment"
npm install "${quietly[@]}" --save-dev jest@30
(cd package && offline jest --testRegex 'test.cjs$')
jest broker.test --setupFilesAfterEnv @eventlog/broker/jest --testNamePattern empty
jest --testRegex describe.test.cjs --setupFilesAfterEnv @eventlog/broker/jest
jest broker.test --globalSetup @eventlog/broker/global-setup --testNamePattern rejected
(cd package && EVENTLOG_PROGRAM=$tool KAFKA_SCHEMA_REGISTRY_URL=http://registry \
  jest --testRegex 'environment.test.cjs$')
(cd package && KAFKA_SCHEMA_REGISTRY_URL=http://registry EXPECTED_REGISTRY_URL=http://registry \
  EVENTLOG_KEEP_VARIABLES=KAFKA_SCHEMA_REGISTRY_URL jest --testRegex 'environment.test.cjs$')
(cd package && "$tool" serve --memory -- jest --testRegex 'environment.test.cjs$')
(cd hooks && offline vitest run --maxWorkers 2 application concurrent describe mocks)
(cd hooks && offline vitest run --maxWorkers 1 --no-isolate baseline)
(cd suite && offline vitest run --maxWorkers 2)
# Configure an unreachable proxy.
(cd page && offline env http_proxy=http://127.0.0.1:1 no_proxy= NO_PROXY= vitest run)
(cd page && node --test node_runner.mjs)
