#!/usr/bin/env bash
# Runs the package tests with Node and Python for Windows, under Debian's wine64. Java's sockets do not work in that
# Wine. Needs micromamba and `./dev wasm`. Downloads are cached in build-clients/windows.
set -euo pipefail
cd "$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/../../.."
source=$PWD folder=$PWD/build-clients/windows wine=/usr/lib/wine/wine64
export LC_ALL=C.UTF-8 WINEPREFIX=$folder/prefix WINEARCH=win64 WINEDEBUG=-all WINEDLLOVERRIDES="mscoree,mshtml="
unset DISPLAY
mkdir -p "$folder" && cd "$folder"

# Builds a stub for a DLL that Wine 8 lacks, with the one function that wasmtime uses.
make_random_library() {
  echo '__declspec(dllimport) unsigned char SystemFunction036(void*, unsigned long);
    __declspec(dllexport) int ProcessPrng(void* to, unsigned long long size) { return SystemFunction036(to, size); }' |
    clang-19 --target=x86_64-pc-windows-msvc -O1 -c -x c - -o random.obj
  printf 'LIBRARY advapi32.dll\nEXPORTS\nSystemFunction036\n' >advapi32.def
  llvm-dlltool-19 -m i386:x86-64 -d advapi32.def -l advapi32.lib
  lld-link-19 /dll /noentry /out:python/bcryptprimitives.dll random.obj advapi32.lib
}

if [ ! -f ready ]; then
  # The newest versions that run in this Wine.
  for program in nodejs=22 python=3.11; do
    micromamba create -y -q -p "$folder/${program%=*}" --platform win-64 -c conda-forge "$program"
  done
  make_random_library
  $wine wineboot -i
  $wine reg add 'HKCU\Software\Wine' /v Version /d win10 /f # Node refuses Windows 7
  touch ready
fi

work="$folder/Jörg Müller"
rm -rf "$work" && mkdir "$work" && cd "$work"
for kind in javascript pytest; do "$source/packages/$kind/build" "$source/build-wasm" 0.0.0 .; done
cp "$source"/examples/clients/{orders.js,shop.py,test_orders.py,conftest.py} .
cp "$source"/tests/system/language_packages/{windows.mjs,test_package.py,test_settings.py,test_wasm_cache.py} .
echo '{"type": "module"}' >package.json
npm install --silent --ignore-scripts ./*.tgz kafkajs
# pip chooses wheels for Windows, and dependencies for this machine.
python3 -m pip install -q --upgrade --target "$folder/python/Lib/site-packages" --platform win_amd64 \
  --python-version 3.11 --only-binary=:all: ./*any.whl wasmtime colorama confluent-kafka

# Programs under Wine need an open stdin. Node's stdout must be a file, and Python's a pipe.
: | $wine "$folder/nodejs/node.exe" windows.mjs >node.txt 2>&1 || { cat node.txt && exit 1; }
cat node.txt
: | $wine "$folder/python/python.exe" -m pytest -q 2>&1 | cat
