# A replica set of three members, for trying out failovers on one machine. It has no TLS and only one
# etcd server; docs/guides/replication.md describes a real deployment.
#
#   docker build -t eventlog eventlog-0.3.0-linux-x86_64    # the unpacked release archive
#   docker compose up --detach --wait
#   kcat -b localhost:9091,localhost:9092,localhost:9093 -L
#   docker compose exec member1 eventlog replica status /shop
#   docker compose kill member1
#
# Clients in other containers use member1:29092,member2:29092,member3:29092.
#
# The image's entry point is `eventlog serve --listen 0.0.0.0:9092 --listen 0.0.0.0:29092`. Its static
# executable supports etcd, but not PostgreSQL.
x-member: &member
  image: eventlog
  pull_policy: never
  restart: unless-stopped
  depends_on: [etcd]
  healthcheck:
    test: wget -q -O /dev/null http://127.0.0.1:9092/ready
    interval: 2s
    start_period: 30s

services:
  etcd:
    image: gcr.io/etcd-development/etcd:v3.7.2
    restart: unless-stopped
    command: >
      etcd --data-dir /etcd --auto-compaction-retention 1h
      --listen-client-urls http://0.0.0.0:2379 --advertise-client-urls http://etcd:2379
    volumes: ["etcd:/etcd"]
  member1:
    <<: *member
    command: >
      /shop --insecure-plaintext --advertise localhost:9091 --advertise member1:29092
      --replica-set shop --coordinator http://etcd:2379
      --replica-listen 0.0.0.0:7000 --replica-advertise member1:7000
    ports: ["127.0.0.1:9091:9092"]
    volumes: ["member1:/shop"]
  member2:
    <<: *member
    command: >
      /shop --insecure-plaintext --advertise localhost:9092 --advertise member2:29092
      --replica-set shop --coordinator http://etcd:2379
      --replica-listen 0.0.0.0:7000 --replica-advertise member2:7000
    ports: ["127.0.0.1:9092:9092"]
    volumes: ["member2:/shop"]
  member3:
    <<: *member
    command: >
      /shop --insecure-plaintext --advertise localhost:9093 --advertise member3:29092
      --replica-set shop --coordinator http://etcd:2379
      --replica-listen 0.0.0.0:7000 --replica-advertise member3:7000
    ports: ["127.0.0.1:9093:9092"]
    volumes: ["member3:/shop"]

volumes:
  etcd:
  member1:
  member2:
  member3:
