#!/usr/bin/env bash
# wine.sh WINE: runs the package tests with Node and Python for Windows, under the Wine that wine10.sh has unpacked.
# Needs micromamba and `./dev wasm`. Downloads are cached in build-clients/windows.
set -euo pipefail
wine=$(realpath "$1")
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../.."
source=$PWD folder=$PWD/build-clients/windows
export LC_ALL=C.UTF-8

# Node 22 is older than the package requires, but a mirror of conda-forge may have no later build for Windows.
node=$folder/nodejs-22 python=$folder/python-3.14
[ -f "$node/node.exe" ] || micromamba create -y -q -p "$node" --platform win-64 -c conda-forge nodejs=22
[ -f "$python/python.exe" ] || micromamba create -y -q -p "$python" --platform win-64 -c conda-forge 'python=3.14=*_cp314'

work="$folder/Jörg Müller"
rm -rf "$work" && mkdir "$work" && cd "$work"
for kind in javascript pytest; do "$source/packages/$kind/build" "$source/build-wasm" 0.0.0 .; done
cp "$source"/examples/clients/{orders.js,shop.py,test_orders.py,conftest.py} .
cp "$source"/tests/system/language_packages/{windows.mjs,test_package.py,test_settings.py,test_wasm_cache.py} .
echo '{"type": "module"}' >package.json
npm install --silent --ignore-scripts ./*.tgz kafkajs
# pip chooses wheels for Windows, and dependencies for this machine.
python3 -m pip install -q --upgrade --target "$python/Lib/site-packages" --platform win_amd64 \
  --python-version 3.14 --only-binary=:all: ./*any.whl wasmtime colorama confluent-kafka

# Programs under Wine need an open stdin. Node's stdout must be a file, and Python's a pipe.
: | "$wine" "$node/node.exe" windows.mjs >node.txt 2>&1 || { cat node.txt && exit 1; }
cat node.txt
: | "$wine" "$python/python.exe" -m pytest -q 2>&1 | cat
