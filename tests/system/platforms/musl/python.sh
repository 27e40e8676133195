#!/usr/bin/env bash
# python.sh FOLDER RELEASE VERSION: builds a Python for musl from the source package of a Debian release, because
# neither Debian nor conda-forge has one. It lacks the modules that need other libraries than zlib. Needs musl-tools.
# Exits with 77 if the source cannot be downloaded.
set -euo pipefail
folder=$(realpath -m "$1") source=$(realpath -m "$1").source
"$(dirname "$(readlink -f "$0")")/../../../../packages/debian_libraries" "$source" "" "python$3 zlib" "$2" || exit 77
export CC=musl-gcc CFLAGS="-O0 -fPIC" MAKEFLAGS=-j${JOBS:-$(nproc)}
(cd "$source/zlib" && ./configure --static --prefix="$source/z" && make libz.a && make install)

cd "$source/python$3"
# Debian's patches add the host's folders for glibc to the search paths.
tac .pc/applied-patches | while read -r name; do patch -sRp1 <"debian/patches/$name"; done
# Neither dpkg nor the compiler may report Debian's architecture, for the same reason.
mkdir "$source/bin" && ln -s /bin/false "$source/bin/dpkg-architecture"
cat >"$source/cc" <<'END'
#!/bin/sh
case $1 in *-print-multiarch) exit 1 ;; esac
exec musl-gcc "$@"
END
chmod +x "$source/cc"
export CC=$source/cc PATH=$source/bin:$PATH MODULE_BUILDTYPE=static
# As Alpine does, give threads a larger stack than musl's 128 KiB, which the interpreter overflows.
./configure --prefix="$folder" --disable-test-modules --without-ensurepip --without-static-libpython \
  OPT="-DNDEBUG -DTHREAD_STACK_SIZE=0x200000" \
  PKG_CONFIG=false CPPFLAGS="-I$source/z/include" LDFLAGS="-L$source/z/lib"
make
make altbininstall libinstall sharedinstall inclinstall COMPILEALL_OPTS=--help
"$folder/bin/python$3" -c "import asyncio, math, zlib"
ln -s "python$3" "$folder/bin/python3"
rm -r "$source"
