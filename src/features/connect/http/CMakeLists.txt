# eventlog::http_sinks: the webhook, Elasticsearch and S3 sinks and S3Store, built on libcurl.
find_package(nlohmann_json REQUIRED)
eventlog_connector(http_sinks
  PACKAGES CURL OpenSSL pugixml ZLIB
  LIBRARIES eventlog_text CURL::libcurl OpenSSL::Crypto pugixml::pugixml ZLIB::ZLIB
            $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>
  SOURCES aws_config.cc aws_endpoints.cc aws_identity.cc aws_issuers.cc aws_response.cc
          aws_session.cc aws_signature.cc elasticsearch_sink.cc gzip_lines.cc gzip_text.cc
          http_client.cc ini_file.cc s3_bucket.cc s3_sink.cc s3_store.cc url.cc
          webhook_headers.cc webhook_sink.cc)
if(TARGET eventlog_http_sinks)
  add_library(eventlog::s3 ALIAS eventlog_http_sinks)
endif()
