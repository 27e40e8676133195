// Delivers records as webhooks, following https://www.standardwebhooks.com. Link
// eventlog::http_sinks.
#pragma once

#include <memory>
#include <string>

#include "absl/time/time.h"
#include "eventlog/connector.h"
#include "eventlog/tls_options.h"

namespace eventlog::inline v1 {

// Checked by Connector::Start.
struct WebhookSinkOptions {
  // The receiver's URL: "https://shipping.example/hooks". A user and a password in it are sent as
  // Basic authentication. Messages and dead letters show only its scheme, host and port.
  std::string url = {};
  // A file with one signing secret per line, each "whsec_" followed by Base64. Each request is
  // signed with all of them, so that you can rotate a secret. The file is read again for each
  // batch. Default: requests are not signed.
  std::string secret_file = {};
  // For `https`: ca_file is the CA that signed the receiver's certificate, unless the system trusts
  // it; the certificate is for a receiver that requires a client certificate. Default: none.
  TlsOptions tls = {};
  // The URL of an HTTP proxy. Default: none.
  std::string proxy = {};
  // The time from the start of a request to the status line of its response. Default 30 s; 1 s to
  // 1 h.
  absl::Duration timeout = absl::Seconds(30);
  // A file with one additional header per line, such as "Authorization: Bearer 2f9a". It is read
  // again for each batch. Default: none.
  std::string headers_file = {};
};

// Returns a sink for Connector::Start that posts the value of each record, one at a time and in the
// order of each partition. A record can be delivered again after a crash or a timeout, with the
// same `webhook-id`. That is the record's header `id`, or else a hash of the record and its offset.
//
// A 2xx response acknowledges the record. 400, 413, 415 and 422 reject it permanently (see
// ConnectorOptions::dead_letter_topic). After 410 the sink sends nothing until it is restarted.
// Everything else is retried, not before the response's Retry-After, up to an hour. Redirects are
// not followed.
//
// The status line alone decides a delivery. At most 64 KiB of the body are read, for error
// messages.
//
// A request has these headers. The record's other headers are not sent.
// - `webhook-id`: an ID with a period, a space or a non-ASCII character is replaced by its hash.
// - `webhook-timestamp`, `webhook-signature`: the time of the attempt, and one HMAC-SHA256
//   signature for each line of `secret_file`.
// - `Content-Type`: the record's header `content-type`, or `application/json`.
// - `eventlog-topic`, `eventlog-key`: the record's topic and key, percent-encoded. The signature
//   does not cover them. A key of more than 512 bytes is omitted.
// - `traceparent`, `tracestate`: the record's headers with these names.
// - The lines of `headers_file`. They replace the headers above, except those that begin with
//   `webhook-`.
//
// After a timeout, the sink resends only that request's record. After a crash, it resends the
// records of the last quarter second. If its process is suspended and a standby takes over, it may
// still send one record when it resumes, even if the standby has already sent newer ones.
[[nodiscard]] std::unique_ptr<SinkTask> WebhookSink(WebhookSinkOptions options);

}  // namespace eventlog::inline v1
