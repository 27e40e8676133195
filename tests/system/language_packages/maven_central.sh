#!/usr/bin/env bash
# maven_central.sh SOURCE FOLDER: builds a bundle in FOLDER, and checks it against the requirements of Maven Central
# (central.sonatype.org/publish/requirements). For speed, the jar has an empty broker.
set -euo pipefail
source=$1
mkdir -p "$2" && cd "$2"
fail() { echo "$1" >&2 && exit 1; }

: >empty.conf
! EVENTLOG_OWNER=$PWD/empty.conf "$source/packages/java/bundle" 1.0.0 . 2>refused.txt || fail "empty owner accepted"
grep -q "url, repository, developer, email, maven_group, signing_key" refused.txt

GNUPGHOME=$(mktemp -d)
export GNUPGHOME EVENTLOG_OWNER=$source/tests/system/language_packages/owner.conf
trap 'gpgconf --kill gpg-agent; rm -rf "$GNUPGHOME"' EXIT
gpg --quiet --batch --passphrase '' --quick-generate-key owner@example.org ed25519
"$source/packages/wasm/empty" .
"$source/packages/java/build" . 1.0.0 .
"$source/packages/java/bundle" 1.0.0 .
unzip -q maven-central.zip

name=org/example/eventlog-junit/1.0.0/eventlog-junit-1.0.0
for file in $name{.pom,.jar,-sources.jar,-javadoc.jar}; do
  gpg --quiet --verify "$file.asc" "$file"
  for hash in md5 sha1; do echo "$(cat "$file.$hash")  $file" | "${hash}sum" --check --quiet; done
done
unzip -l $name-sources.jar eventlog/junit/Broker.java >/dev/null
unzip -l $name-javadoc.jar eventlog/junit/Broker.html >/dev/null
python3 - $name.pom <<'END'
import sys
from xml.etree.ElementTree import parse

pom = parse(sys.argv[1])
paths = "artifactId name description url licenses/license/name licenses/license/url developers/developer/name"
for path in f"{paths} developers/developer/email scm/url scm/connection".split():
    assert pom.findtext("{*}" + path.replace("/", "/{*}")), f"the pom has no {path}"
assert (pom.findtext("{*}groupId"), pom.findtext("{*}version")) == ("org.example", "1.0.0")
END
