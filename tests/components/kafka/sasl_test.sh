#!/bin/sh
# kcat authenticates with each SASL mechanism, with and without TLS. Arguments: eventlog, kcat and
# openssl.
set -eu
if [ $# -eq 3 ]; then
  script=$(readlink -f "$0")
  files=$(mktemp -d)
  trap 'rm -rf "$files"' EXIT
  cd "$files"
  printf 'admin:a-secret\r\nalice:has:a colon\r\n' >users.txt # Windows line endings
  timeout 50 "$1" serve --memory --topic t --users users.txt --super-user admin -- \
    "$script" "$2" sasl_plaintext
  "$3" req -newkey rsa:2048 -nodes -keyout server.key -subj /CN=server -x509 -days 2 \
    -addext subjectAltName=IP:127.0.0.1 -out server.pem 2>/dev/null
  timeout 50 "$1" serve --memory --topic t --users users.txt --super-user admin \
    --tls-certificate server.pem --tls-key server.key -- "$script" "$2" sasl_ssl
  exit
fi
kcat=$1
protocol=$2

as() { # <user> <password> <mechanism> <arguments>
  user=$1 password=$2 mechanism=$3
  shift 3
  "$kcat" -b "$KAFKA_BOOTSTRAP_SERVERS" -X "security.protocol=$protocol" \
    -X ssl.ca.location=server.pem -X "sasl.mechanism=$mechanism" -X "sasl.username=$user" \
    -X "sasl.password=$password" "$@"
}
for mechanism in PLAIN SCRAM-SHA-256 SCRAM-SHA-512; do
  echo "$mechanism" | as admin a-secret "$mechanism" -P -t t
  last=$(as admin a-secret "$mechanism" -C -t t -o -1 -e -q)
  [ "$last" = "$mechanism" ] || { echo "$mechanism: read '$last'" >&2 && exit 1; }
  as alice 'has:a colon' "$mechanism" -L >seen.txt
  if grep 'topic "t"' seen.txt; then echo "alice sees a topic" >&2 && exit 1; fi
  for wrong in "admin wrong" "nobody a-secret"; do
    # shellcheck disable=SC2086
    if as $wrong "$mechanism" -L -m 2 >answer.txt 2>&1; then
      echo "$wrong was accepted with $mechanism" >&2 && exit 1
    fi
  done
done
