#include "net/tls.h"

#include <openssl/x509v3.h>

#include <string_view>
#include <utility>

#include "base/error.h"
#include "fmt/format.h"

namespace eventlog::inline v1::net {
namespace {

absl::Status Check(std::string_view what, const std::string& file, const std::error_code& error) {
  if (!error) return absl::OkStatus();
  return internal::MakeError(ErrorReason::kInvalidOption,
                             fmt::format("{} '{}': {}", what, file, error.message()));
}

// Password callback that stops OpenSSL from prompting on the terminal.
int RefuseToAsk(char* /*password*/, int /*size*/, int /*writes*/, void* is_locked) {
  *static_cast<bool*>(is_locked) = true;
  return -1;
}

absl::Status UseKey(const std::string& file, asio::ssl::context* context) {
  bool is_locked = false;
  SSL_CTX_set_default_passwd_cb(context->native_handle(), &RefuseToAsk);
  SSL_CTX_set_default_passwd_cb_userdata(context->native_handle(), &is_locked);
  std::error_code error;
  context->use_private_key_file(file, asio::ssl::context::pem, error);
  SSL_CTX_set_default_passwd_cb(context->native_handle(), nullptr);
  // Reset the user data; otherwise Asio's context destructor would try to delete it.
  SSL_CTX_set_default_passwd_cb_userdata(context->native_handle(), nullptr);
  if (!is_locked) return Check("private_key_file", file, error);
  return internal::MakeError(
      ErrorReason::kInvalidOption,
      fmt::format("private_key_file '{}' is protected by a password: provide an unencrypted key",
                  file));
}

std::shared_ptr<asio::ssl::context> NewContext(asio::ssl::context::method method) {
  auto context = std::make_shared<asio::ssl::context>(method);
  std::error_code ignored;
  context->set_options(asio::ssl::context::no_tlsv1 | asio::ssl::context::no_tlsv1_1, ignored);
  return context;
}

absl::Status UseCertificate(const TlsOptions& options, asio::ssl::context* context) {
  std::error_code error;
  context->use_certificate_chain_file(options.certificate_file, error);
  EVENTLOG_RETURN_IF_ERROR(Check("certificate_file", options.certificate_file, error));
  return UseKey(options.private_key_file, context);
}

// Checks that the certificate is valid for both server and client authentication. The peer would
// make the same check during the handshake.
absl::Status CheckPurposes(const std::string& file, asio::ssl::context* context) {
  X509* const certificate = SSL_CTX_get0_certificate(context->native_handle());
  for (const auto& [purpose, name] : {std::pair(X509_PURPOSE_SSL_SERVER, "serverAuth"),
                                      {X509_PURPOSE_SSL_CLIENT, "clientAuth"}}) {
    if (X509_check_purpose(certificate, purpose, /*ca=*/0) == 1) continue;
    return internal::MakeError(
        ErrorReason::kInvalidOption,
        fmt::format(
            "certificate_file '{}' lacks the purpose {} (extended key usage): a replica needs both "
            "serverAuth and clientAuth, because it accepts connections and also opens them",
            file, name));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<asio::ssl::context>> MakeContext(const TlsOptions& options,
                                                                asio::ssl::context::method method,
                                                                bool needs_ca) {
  const bool has_others = !options.private_key_file.empty() || !options.ca_file.empty();
  if (options.certificate_file.empty() && !has_others) return nullptr;
  if (options.certificate_file.empty() || options.private_key_file.empty() ||
      (needs_ca && options.ca_file.empty())) {
    return internal::MakeError(
        ErrorReason::kInvalidOption,
        needs_ca ? "TLS needs the options certificate_file, private_key_file and ca_file"
                 : "TLS needs the options certificate_file and private_key_file");
  }
  auto context = NewContext(method);
  EVENTLOG_RETURN_IF_ERROR(UseCertificate(options, context.get()));
  if (options.ca_file.empty()) return context;
  // Without a session ID context, OpenSSL rejects clients that resume a session.
  constexpr std::string_view kSessions = "eventlog";
  SSL_CTX_set_session_id_context(context->native_handle(),
                                 reinterpret_cast<const unsigned char*>(kSessions.data()),
                                 kSessions.size());
  std::error_code error;
  context->set_verify_mode(asio::ssl::verify_peer | asio::ssl::verify_fail_if_no_peer_cert, error);
  context->load_verify_file(options.ca_file, error);
  EVENTLOG_RETURN_IF_ERROR(Check("ca_file", options.ca_file, error));
  return context;
}

}  // namespace

absl::StatusOr<std::shared_ptr<asio::ssl::context>> ServerTls(const TlsOptions& options,
                                                              bool clients_log_in) {
  EVENTLOG_ASSIGN_OR_RETURN(auto context, MakeContext(options, asio::ssl::context::tls_server,
                                                      /*needs_ca=*/!clients_log_in));
  // Advertise the accepted CAs, so that a client with several certificates picks the right one.
  if (!options.ca_file.empty()) {
    SSL_CTX_set_client_CA_list(context->native_handle(),
                               SSL_load_client_CA_file(options.ca_file.c_str()));
  }
  return context;
}

absl::StatusOr<std::shared_ptr<asio::ssl::context>> ReplicaTls(const TlsOptions& options) {
  EVENTLOG_ASSIGN_OR_RETURN(
      auto context, MakeContext(options, asio::ssl::context::tls_client, /*needs_ca=*/true));
  if (context != nullptr) {
    EVENTLOG_RETURN_IF_ERROR(CheckPurposes(options.certificate_file, context.get()));
  }
  return context;
}

absl::StatusOr<std::shared_ptr<asio::ssl::context>> ClientTls(const TlsOptions& options) {
  auto context = NewContext(asio::ssl::context::tls_client);
  std::error_code error;
  context->set_verify_mode(asio::ssl::verify_peer, error);
  options.ca_file.empty() ? context->set_default_verify_paths(error)
                          : context->load_verify_file(options.ca_file, error);
  EVENTLOG_RETURN_IF_ERROR(Check("ca_file", options.ca_file, error));
  if (options.certificate_file.empty()) return context;
  EVENTLOG_RETURN_IF_ERROR(UseCertificate(options, context.get()));
  return context;
}

}  // namespace eventlog::inline v1::net
