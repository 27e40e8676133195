// Computes the turnover of each shop in five-minute windows. Each window emits one result, when it
// closes. Late sales go to a separate topic.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "eventlog/streams.h"

struct Sale {
  std::string shop;
  int64_t cents = 0;
};
template <>
struct eventlog::Serde<Sale> : eventlog::MembersSerde<&Sale::shop, &Sale::cents> {};

// Reads "sales", and writes "turnover" and "late-sales".
inline eventlog::StreamsBuilder TurnoverProgram() {
  eventlog::StreamsBuilder builder;
  builder.Stream<std::string, Sale>("sales")
      .GroupBy([](const Sale& sale) { return sale.shop; })
      .WindowedBy(eventlog::TimeWindows{.size = absl::Minutes(5),
                                        .grace = absl::Seconds(30),
                                        .emit = eventlog::EmitStrategy::kOnWindowClose,
                                        .late_topic = "late-sales"})
      .Aggregate("turnover", int64_t{0},
                 [](const Sale& sale, int64_t sum) { return sum + sale.cents; })
      .ToStream()
      .Map([](const eventlog::Windowed<std::string>& shop, int64_t cents) {
        const std::string start = absl::FormatTime("%H:%M", shop.start, absl::UTCTimeZone());
        return std::pair(shop.key, start + " " + std::to_string(cents));
      })
      .To("turnover");
  return builder;
}
