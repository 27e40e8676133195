#include "kafka/console/page.h"

#include <string>
#include <string_view>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "kafka/security/digest.h"

namespace eventlog::inline v1::kafka {
namespace {

constexpr char kPageBytes[] = {
#include "console_page.inc"
};
constexpr std::string_view kPage(kPageBytes, sizeof(kPageBytes));

// Returns the 'sha256-...' Content-Security-Policy hash of the page's text between the tags `begin`
// and `end`.
std::string PolicyHash(std::string_view begin, std::string_view end) {
  const std::size_t from = kPage.find(begin) + begin.size();
  const std::string_view text = kPage.substr(from, kPage.find(end, from) - from);
  return absl::StrCat("'sha256-", absl::Base64Escape(Digest(Sha::k256, text)), "'");
}

}  // namespace

net::HttpResponse ConsolePage() {
  static const std::string policy = absl::StrCat(
      "default-src 'none'; script-src ", PolicyHash("<script type=module>", "</script>"),
      "; style-src ", PolicyHash("<style>", "</style>"),
      "; connect-src 'self'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors "
      "'none'");
  net::HttpResponse answer = {200, std::string(kPage), "text/html; charset=utf-8"};
  answer.headers = {{"Content-Security-Policy", policy},
                    {"X-Content-Type-Options", "nosniff"},
                    {"Referrer-Policy", "no-referrer"},
                    {"Cache-Control", "no-store"}};
  return answer;
}

}  // namespace eventlog::inline v1::kafka
