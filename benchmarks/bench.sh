# shellcheck shell=bash
# Sourced by ./dev. Builds and runs the benchmarks.

bench_help() {
  cat <<'EOF'
  bench [--quick] [--oversubscribe] [--json FILE] [--compare FILE] [NAME...]
                            benchmark eventlog against other stores and hardware baselines: all
                            benchmarks, or those whose names start with NAME
  bench apache_kafka        compare the CPU time of `eventlog serve` and Apache Kafka. These run
                            only by name, and need `./dev setup servers` and 7 GB of disk space
  bench peers [--quick] [TEXT...]
                            benchmark eventlog against other logs: all rows, or those that contain
                            TEXT. The peers need Go, Cargo, Maven and Java
  bench sustained [--seconds N] [--rate MB]
                            write for minutes, and report the longest pauses and the throughput.
                            Needs 10 GB of disk space
  bench sweep               measure throughput for record and batch sizes from 10 bytes to 1 MB
  bench filesystems [--quick] [NAME...]
                            compare `process` appends with LMDB on ext4, XFS, btrfs and overlayfs,
                            in loop images, and also run the benchmarks NAME there. Needs root
  bench python [--quick] [--oversubscribe] [TEXT...]
                            benchmark the Python module against sqlite3 and job queues: all rows,
                            or those that contain TEXT. The rows "processes" compare producers and
                            workers with huey on SQLite and Celery on Redis
  bench backup [--store URL] [--gigabytes N...]
                            measure the lag, memory and restore time of a continuous backup, and
                            its effect on the writer. Needs 20 GB of disk space
  bench outbox [--postgres URL] [--rows N]
                            measure the latency of the outbox, its backlog and its bulk appends
  bench inbox [--postgres URL] [--records N]
                            measure the CPU time of an inbox against hand-written SQL
  bench events [--turns N]  benchmark the Python event store against `eventsourcing` on SQLite,
                            and projections into PostgreSQL against a hand-written fold
EOF
}

bench() {
  [ "${1:-}" != --help ] || { bench_help && passed=listed && return; }
  need_base
  if [ "${1:-}" = python ]; then
    need redis-server  # the benchmark starts its own instance
    with_pythons bench
    quietly build-python/bin/pip install -r benchmarks/python/requirements.txt
    build_preset bench eventlog_python
    cd build-bench
    PYTHONPATH=python ../build-python/bin/python ../benchmarks/python/beside_peers.py "${@:2}"
    return
  fi
  if [ "${1:-}" = events ]; then
    with_pythons bench
    build_preset bench eventlog_python
    cd build-bench
    PYTHONPATH=$PWD/python ../build-python/bin/python ../benchmarks/python/event_sourcing.py \
      "${@:2}"
    PYTHONPATH=$PWD/python ../build-python/bin/python ../benchmarks/python/page_handlers.py
    return
  fi
  if [ "${1:-}" = inbox ]; then
    with_pythons bench
    build_preset bench eventlog_python
    cd build-bench
    PYTHONPATH=$PWD/python ../build-python/bin/python ../benchmarks/python/inbox_pages.py "${@:2}"
    return
  fi
  if [ "${1:-}" = backup ]; then
    with_pythons bench
    build_preset bench eventlog_python eventlog_tool
    cd build-bench
    PYTHONPATH=python ../build-python/bin/python ../benchmarks/python/continuous_backup.py \
      bin/eventlog "${@:2}"
    python3 ../benchmarks/python/backup_lag.py bin/eventlog
    return
  fi
  if [ "${1:-}" = outbox ]; then
    with_pythons bench
    build_preset bench eventlog_python eventlog_tool
    cd build-bench
    PYTHONPATH=$PWD/python ../build-python/bin/python ../benchmarks/python/outbox_relay.py \
      bin/eventlog "${@:2}"
    return
  fi
  need liblmdb-dev librocksdb-dev libleveldb-dev libsqlite3-dev
  case "${1:-}" in
    peers) build_preset bench logs_eventlog && benchmarks/logs/run.sh build-bench "${@:2}" ;;
    sustained | sweep) build_preset bench "bench_$1" && "build-bench/bin/bench_$1" "${@:2}" ;;
    filesystems)
      need e2fsprogs xfsprogs btrfs-progs
      build_preset bench bench
      benchmarks/file_systems.sh build-bench/bin/bench append_process_vs_lmdb \
        append_process_accept_sigbus_vs_lmdb "${@:2}"
      ;;
    *) build_preset bench bench && build-bench/bin/bench "$@" ;;
  esac
}
