"""Fault campaign for three `eventlog serve` replicas with Kafka clients. Requires root.

    cd tests/system && python3 -m replica_set ../../build/bin/eventlog etcd --work /tmp/clients --faults 100

A failed run keeps its directory, with the data and the output of every process.
"""
