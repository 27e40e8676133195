#!/bin/sh
# Mutual TLS accepts only clients with a valid certificate. Arguments: eventlog, kcat and openssl.
set -eu
if [ $# -eq 3 ]; then
  script=$(readlink -f "$0")
  files=$(mktemp -d)
  trap 'rm -rf "$files"' EXIT
  cd "$files"
  certify() { # <name> <arguments>: creates <name>.key and <name>.pem
    name=$1 && shift
    "$openssl" req -newkey rsa:2048 -nodes -keyout "$name.key" -subj "/CN=$name" "$@" 2>/dev/null
  }
  openssl=$3
  certify ca -x509 -days 2 -out ca.pem
  for name in server client; do
    certify "$name" -out "$name.csr"
    printf 'subjectAltName=IP:127.0.0.1' >"$name.ext"
    "$openssl" x509 -req -in "$name.csr" -CA ca.pem -CAkey ca.key -CAcreateserial -days 2 \
      -extfile "$name.ext" -out "$name.pem" 2>/dev/null
  done
  "$openssl" pkey -aes256 -passout pass:secret -in server.key -out locked.key
  timeout 100 "$1" serve --memory --tls-certificate server.pem --tls-key locked.key \
    --tls-ca ca.pem >locked.txt 2>&1 && exit 1
  grep -q 'protected by a password' locked.txt || { cat locked.txt >&2 && exit 1; }
  timeout 100 "$1" serve --memory --topic t --tls-certificate server.pem --tls-key server.key \
    --tls-ca ca.pem -- "$script" "$2" "$3"
  exit
fi
kcat=$1
openssl=$2
broker=$KAFKA_BOOTSTRAP_SERVERS

trusted() {
  "$kcat" -b "$broker" -X security.protocol=ssl -X ssl.ca.location=ca.pem \
    -X ssl.certificate.location=client.pem -X ssl.key.location=client.key "$@"
}
echo secret | trusted -P -t t
[ "$(trusted -C -t t -e -q)" = secret ] || { echo "the produced record was not consumed" >&2 && exit 1; }
# Java clients resume their TLS sessions.
session() {
  "$openssl" s_client -connect "$broker" -CAfile ca.pem -cert client.pem -key client.key -tls1_2 \
    "$@" </dev/null >session.txt 2>&1
}
session -sess_out session && session -sess_in session && grep -q '^Reused' session.txt ||
  { echo "a TLS session cannot be resumed" >&2 && exit 1; }
session
grep -q 'Acceptable client certificate CA names' session.txt ||
  { echo "the server does not list the acceptable client CAs" >&2 && exit 1; }
# HTTP also runs over TLS, and the server shuts the TLS connection down cleanly.
ask() { # <path> <arguments>: writes the response to answer.txt
  path=$1 && shift
  printf 'GET %s HTTP/1.1\r\nConnection: close\r\n\r\n' "$path" | "$openssl" s_client -quiet \
    -connect "$broker" -CAfile ca.pem "$@" >answer.txt 2>errors.txt || true
}
ask /faults -cert client.pem -key client.key
grep -q '^\[\]' answer.txt || { echo "HTTP over TLS: $(cat answer.txt)" >&2 && exit 1; }
if grep 'unexpected eof' errors.txt; then echo "the connection closed without a TLS shutdown" >&2 && exit 1; fi
ask /metrics -cert client.pem -key client.key
grep -q '^eventlog_poisoned 0' answer.txt || { echo "no metrics over TLS" >&2 && exit 1; }
ask /metrics
if grep eventlog answer.txt; then echo "a client without a certificate can read the metrics" >&2 && exit 1; fi
for stranger in "-X security.protocol=ssl -X ssl.ca.location=ca.pem" ""; do
  # shellcheck disable=SC2086
  if "$kcat" -b "$broker" $stranger -L -m 2 >answer.txt 2>&1; then
    echo "a client without a certificate was accepted" >&2 && exit 1
  fi
done
