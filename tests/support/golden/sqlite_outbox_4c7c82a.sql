CREATE TABLE IF NOT EXISTS eventlog_outbox(
  id INTEGER PRIMARY KEY AUTOINCREMENT,
  topic TEXT NOT NULL CHECK (length(topic) BETWEEN 1 AND 249
    AND topic NOT GLOB '*[^a-zA-Z0-9._-]*' AND topic NOT GLOB '__*' AND topic NOT IN ('.', '..')),
  key,
  value,
  headers CHECK (headers IS NULL OR typeof(headers) = 'blob' OR json_type(headers) = 'object'),
  timestamp INTEGER NOT NULL DEFAULT (CAST((julianday('now') - 2440587.5) * 86400000 AS INTEGER))
    CONSTRAINT "timestamp is in milliseconds since 1970"
    CHECK (typeof(timestamp) IN ('integer', 'real') AND timestamp BETWEEN 0 AND 253402300799999),
  token BLOB NOT NULL DEFAULT (randomblob(8))
);
