#include "text/time_text.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <utility>

#include "absl/time/time.h"
#include "fmt/format.h"

namespace eventlog::inline v1::text {
namespace {

void PutDigits(int64_t number, int digits, char* to) {
  for (; digits > 0; number /= 10) to[--digits] = static_cast<char>('0' + number % 10);
}

// Parses the form that TimeText prints, which is every time in an export. absl::ParseTime would
// take longer than all the rest of a record's JSON. Returns nullopt for any other text.
std::optional<int64_t> ParseTimeText(std::string_view text) {
  constexpr std::string_view kForm = "0000-00-00T00:00:00.000Z";
  const auto fits = [](char letter, char form) {
    return form == '0' ? letter >= '0' && letter <= '9' : letter == form;
  };
  if (!std::equal(text.begin(), text.end(), kForm.begin(), kForm.end(), fits)) return std::nullopt;
  const auto number = [text](std::size_t at, std::size_t digits) {
    int value = 0;
    for (const char digit : text.substr(at, digits)) value = value * 10 + (digit - '0');
    return value;
  };
  const auto date = std::chrono::year(number(0, 4)) / number(5, 2) / number(8, 2);
  const int hour = number(11, 2);
  const int minute = number(14, 2);
  const int second = number(17, 2);
  if (!date.ok() || hour > 23 || minute > 59 || second > 59) return std::nullopt;
  const int64_t days = std::chrono::sys_days(date).time_since_epoch().count();
  return (((days * 24 + hour) * 60 + minute) * 60 + second) * 1000 + number(20, 3);
}

}  // namespace

std::optional<int64_t> ParseNumber(std::string_view text) {
  int64_t number = -1;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), number);
  const bool whole = parsed.ec == std::errc() && parsed.ptr == text.data() + text.size();
  return whole && number >= 0 && text[0] != '-' ? std::optional<int64_t>(number) : std::nullopt;
}

std::optional<int64_t> ParseRfc3339(std::string_view text) {
  if (const auto time_ms = ParseTimeText(text); time_ms >= 0) return time_ms;
  constexpr std::size_t kDateLetters = 10;
  std::string joined(text);
  if (joined.size() > kDateLetters && joined[kDateLetters] == ' ') joined[kDateLetters] = 'T';
  absl::Time time;
  if (!absl::ParseTime(absl::RFC3339_full, joined, &time, nullptr)) {
    return std::nullopt;
  }
  if (time < absl::UnixEpoch() || time == absl::InfiniteFuture()) return std::nullopt;
  return absl::ToUnixMillis(time);
}

absl::StatusOr<int64_t> ParseTimeMs(std::string_view option, std::string_view text) {
  const std::string_view digits = text.starts_with('@') ? text.substr(1) : text;
  if (const auto time_ms = ParseNumber(digits)) return *time_ms;
  if (const auto time_ms = ParseRfc3339(text)) return *time_ms;
  return absl::InvalidArgumentError(
      fmt::format("{} {}: expected a time such as 2026-11-21T16:08:00Z, or milliseconds since 1970",
                  option, text));
}

absl::Status CheckMilliseconds(std::string_view option, int64_t time) {
  constexpr int64_t k2000 = 946'684'800;
  constexpr int64_t k2100 = 4'102'444'800;
  constexpr std::pair<int64_t, const char*> kUnits[] = {
      {1, "seconds"}, {1'000'000, "microseconds"}, {1'000'000'000, "nanoseconds"}};
  for (const auto& [per_second, unit] : kUnits) {
    const int64_t seconds = time / per_second;
    if (seconds < k2000 || seconds >= k2100) continue;
    return absl::InvalidArgumentError(fmt::format(
        "{}: {} looks like {} since 1970, but milliseconds are expected; did you mean {}?", option,
        time, unit,
        absl::FormatTime(absl::RFC3339_sec, absl::FromUnixSeconds(seconds), absl::UTCTimeZone())));
  }
  return absl::OkStatus();
}

std::string TimeText(int64_t time_ms) {
  constexpr int64_t k10000 = 253'402'300'800'000;
  if (time_ms < 0 || time_ms >= k10000) {
    return absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", absl::FromUnixMillis(time_ms),
                            absl::UTCTimeZone());
  }
  // Format by hand: absl::FormatTime would take longer than all the rest of a record's JSON.
  const std::chrono::sys_time<std::chrono::milliseconds> time{std::chrono::milliseconds(time_ms)};
  const auto day = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(day);
  const std::chrono::hh_mm_ss clock(time - day);
  std::string text = "yyyy-mm-ddThh:mm:ss.mmmZ";
  PutDigits(static_cast<int>(date.year()), 4, &text[0]);
  PutDigits(static_cast<unsigned>(date.month()), 2, &text[5]);
  PutDigits(static_cast<unsigned>(date.day()), 2, &text[8]);
  PutDigits(clock.hours().count(), 2, &text[11]);
  PutDigits(clock.minutes().count(), 2, &text[14]);
  PutDigits(clock.seconds().count(), 2, &text[17]);
  PutDigits(clock.subseconds().count(), 3, &text[20]);
  return text;
}

}  // namespace eventlog::inline v1::text
