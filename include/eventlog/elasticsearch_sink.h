// Writes records to Elasticsearch. OpenSearch has the same API, but is untested. Link
// eventlog::http_sinks.
#pragma once

#include <memory>
#include <string>

#include "eventlog/connector.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1 {

// Checked by Connector::Start.
struct ElasticsearchSinkOptions {
  // The server's URL, without credentials: "https://search.example:9200".
  std::string url = "http://127.0.0.1:9200";
  // For `https`: ca_file is the CA that signed the server's certificate, unless the system trusts
  // it; the certificate is for a server that requires a client certificate. Default: none.
  TlsOptions tls = {};
  // The user name for authentication. Default: none.
  std::string user = {};
  // A file whose only line is the user's password. It is read for each request.
  std::string password_file = {};
  // The index to write to. Default: the index named after the record's topic, which must be lower
  // case.
  std::string index = {};
  // False (default): each record is a document. True: each key is a document with the key's newest
  // value. The key is the document ID, at most 512 bytes of UTF-8, and a tombstone deletes the
  // document. The topics then need either TopicOptions::key_index, which pins a key to its
  // partition, or a single partition; otherwise the offsets of a key could decrease.
  bool by_key = false;
};

// Returns a sink that indexes record values, which must be JSON objects, as documents. The offset
// is the document's external version, so neither a write repeated after a crash nor an older value
// of a key changes anything. A value that the index does not accept, such as text in a numeric
// field, is rejected (see ConnectorOptions::dead_letter_topic); other records of the same call are
// stored before that.
//
// Without `by_key`, the document ID is TOPIC-PARTITION-OFFSET-TIMESTAMP-TOPIC_ID-LEADER_EPOCH. A
// connector that 0.2.0 began omits the last two parts for the records from before its upgrade.
//
// With `by_key`, the connector pauses if Elasticsearch ignores a record because of a version that
// no record of the key in this partition reaches. Such a document comes from another log, topic or
// partition, or from before a restore. A redriven dead letter is skipped if its key has a newer
// record.
[[nodiscard]] std::unique_ptr<SinkTask> ElasticsearchSink(ElasticsearchSinkOptions options);

}  // namespace eventlog::inline v1
