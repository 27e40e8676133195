#!/usr/bin/env bash
# Runs a linker command with each shared library replaced by its static archive.
exec "${@/%.so*/.a}"
