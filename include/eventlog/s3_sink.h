// Archives records in Amazon S3 or an S3-compatible store. Link eventlog::s3.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "absl/time/time.h"
#include "eventlog/connector.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1 {

// Checked by Connector::Start.
struct S3SinkOptions {
  // The bucket to write to. Never empty. Must exist.
  std::string bucket = {};
  // The prefix of all object names, including the trailing '/' if it is a folder. Default: none.
  std::string prefix = {};
  // The bucket's region. Default: AWS_REGION, AWS_DEFAULT_REGION, the profile's, then us-east-1.
  std::string region = {};
  // The URL of an S3-compatible store: "http://127.0.0.1:9000". Default: AWS_ENDPOINT_URL or the
  // profile's; otherwise Amazon, through the proxy in HTTPS_PROXY unless NO_PROXY excludes it.
  std::string endpoint = {};
  // For `https`: as ElasticsearchSinkOptions::tls. Default CA: AWS_CA_BUNDLE or the profile's.
  TlsOptions tls = {};
  // A file in the format of ~/.aws/credentials, which is reread for each request and is then the
  // only source of credentials. Default: the sources of the AWS tools, in their order.
  std::string credentials_file = {};
  // The profile in ~/.aws/config or in the credentials file. If this is set, neither the keys in
  // the environment nor the machine's role are used. Default: AWS_PROFILE, then "default".
  std::string profile = {};
  // The compressed size at which an object is completed. The sink uses this much memory for each
  // partition that it reads. Default 8 MiB; 64 KiB to 1 GiB.
  int64_t object_bytes = int64_t{8} << 20;
  // The maximum time that a record waits for its object to fill up. Default 1 h; 1 s to 1 day.
  absl::Duration object_age = absl::Hours(1);
  // Sends requests to BUCKET.HOST of `endpoint`, as some providers require. Default: to
  // HOST/BUCKET.
  bool virtual_host = false;
  // The URL of an HTTP proxy for all requests to the bucket. Default: none, but see `endpoint`.
  std::string proxy = {};
};

// Returns a sink that writes gzip-compressed JSON Lines. Each line is a record as printed by
// `eventlog consume --json`, except that values that are JSON objects or arrays are embedded as
// JSON. `eventlog produce --json --from-archive` restores their exact bytes. A restored log reuses
// offsets, so the records that it appends also have "restore_epoch": their leader epoch.
//
//   PREFIX/orders/date=2026-12-21/0-00000000000000004711-GUIFn6hJRsmhSoE7jLOAbQ.json.gz
//
// The name contains the day (UTC), partition and offset of the object's first record, and the topic
// ID, which distinguishes topics of the same name in different logs. A connector that started
// without the ID continues without it. An object ends before the first record of a later day. Late
// records stay in the current object, and future timestamps count as today. Connector::CatchUp
// uploads all open objects. Records that are not uploaded at Close are read from the log again.
//
// The sink does not overwrite objects. If a name is in use, it skips the records that the existing
// object contains and writes the others to new objects. If the contents differ, as after a restore
// of the log, it keeps both and sets ConnectorDescription::warning. Without permission to read the
// object it may store records twice. A store that ignores `If-None-Match` must allow reading.
//
// If the existing object has other records or is corrupt, the new one is named "....2.json.gz",
// "....3.json.gz" and so on. If it cannot be read, the new name ends in a hash of the contents,
// with a warning. A conflict (409 or 412) is retried. If a store rejects `If-None-Match`, the sink
// uploads without it. An upload that is repeated after a crash can store a record twice in three
// more cases: compaction has removed the object's first record; a transform is not deterministic;
// or the first record has a future timestamp, and the date has changed since the first upload.
//
// A connector whose names lack the topic ID needs a separate prefix for each log, and a new prefix
// after a topic is recreated. AWS_ENDPOINT_URL also sets the endpoint of STS.
//
// An embedded value keeps its whitespace. To keep it on one line, the sink writes a line feed as
// (tab, space), a carriage return as (tab, tab, space), and a tab as (tab, tab, tab).
[[nodiscard]] std::unique_ptr<SinkTask> S3Sink(S3SinkOptions options);

}  // namespace eventlog::inline v1
