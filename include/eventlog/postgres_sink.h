// Writes the records of a log to PostgreSQL tables, with your own SQL. Link eventlog::postgres,
// which depends on libpq.
#pragma once

#include <memory>
#include <string>

#include "eventlog/connector.h"

namespace eventlog::inline v1 {

// Checked by Connector::Start.
struct PostgresSinkOptions {
  // The connection string, as for PQconnectdb: "host=/run/postgresql dbname=plant". It must not
  // contain a password: use libpq's `passfile`. Do not connect through a pooler that shares a
  // session among several clients.
  std::string connection = {};
  // The name under which the offsets are stored in the table `eventlog_offsets`, which is
  // found through the search_path, or created. It must be unique among the connectors that use the
  // table, and must not change. Never empty.
  std::string name = {};
  // The SQL to run for each batch of records: any statements, separated by semicolons, except those
  // that end a transaction. Never empty. They can read these relations:
  //
  //   records  all records, in order, with the columns topic, partition, "offset", timestamp,
  //            key (text), value (jsonb), raw (the value as bytea) and headers (a jsonb object)
  //   latest   the same, without records that are superseded by a newer one with the same topic
  //            and key in the batch. For ON CONFLICT DO UPDATE, which rejects a repeated key
  //
  // The value of a tombstone is null. A record is rejected if a statement uses its value and that
  // is not JSON, or uses its key and that is not text. It is also rejected by a constraint
  // violation or any other error with a SQLSTATE of class 22 or 23, or 44000, 54000 or 54001. The
  // exceptions are a missing partition and an exhausted sequence, which are retried like all other
  // errors.
  std::string statement = {};
};

// Returns a sink for Connector::Start that executes the statement and updates the offsets in one
// transaction, so each record takes effect exactly once, even across crashes. If the database is
// restored from a backup, the connector resumes at the restored offsets, provided that the log
// still has the records. A failing record holds back only its partition. The offsets belong to one
// log (see lineage.h).
//
// On every connect, it tests the statement without records and rolls that back.
std::unique_ptr<SinkTask> PostgresSink(PostgresSinkOptions options);

}  // namespace eventlog::inline v1
