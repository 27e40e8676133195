#include "harness/report.h"

#include <algorithm>
#include <cstdio>
#include <fstream>
#include <nlohmann/json.hpp>
#include <utility>

#include "harness/measure.h"

namespace eventlog::bench {
namespace {

// Rounds to about three significant digits.
std::string Rounded(double value) {
  char text[32];
  std::snprintf(text, sizeof text, "%.*f", value < 10 ? 2 : value < 100 ? 1 : 0, value);
  return text;
}

double RatioOf(const Benchmark& benchmark, double ours, double theirs) {
  if (benchmark.versus.empty()) return ours;
  return benchmark.ratio == Ratio::kOursByTheirs ? ours / theirs : theirs / ours;
}

std::optional<bool> IsMet(const Target& bar, double figure) {
  if (bar.bar == 0 && bar.stretch == 0 && bar.side == Target::Side::kAtLeast) return std::nullopt;
  return bar.side == Target::Side::kAtLeast ? figure >= bar.bar : figure <= bar.bar;
}

std::string BarText(const Target& bar) {
  return (bar.side == Target::Side::kAtLeast ? "at least " : "at most ") + Rounded(bar.bar);
}

// Returns the median of each percentile over the repetitions.
std::optional<Latency> MedianLatency(const std::vector<Latency>& repetitions) {
  if (repetitions.empty()) return std::nullopt;
  std::vector<double> p50;
  std::vector<double> p99;
  for (const Latency& latency : repetitions) {
    p50.push_back(latency.p50_us);
    p99.push_back(latency.p99_us);
  }
  return Latency{Median(p50), Median(p99)};
}

std::string LatencyText(const Latency& latency) {
  return "median " + Rounded(latency.p50_us) + ", p99 " + Rounded(latency.p99_us);
}

}  // namespace

Report::Report(Settings settings) : settings_(std::move(settings)) {
  if (settings_.compare.empty()) return;
  const auto rows = nlohmann::json::parse(std::ifstream(settings_.compare), nullptr, false);
  Check(rows.is_array(), "the --compare file is not a benchmark report");
  for (const auto& row : rows) {
    before_[row.value("name", "")] = {.low = row.value("low", 0.0), .high = row.value("high", 0.0)};
  }
}

void Report::Measure(const Benchmark& benchmark) {
  std::vector<double> ours;
  std::vector<double> theirs;
  std::vector<double> ratios;
  std::map<double, std::string> details;  // by ratio
  std::vector<Latency> our_latencies;
  std::vector<Latency> their_latencies;
  const int repetitions = benchmark.is_slow ? kQuickRepetitions : settings_.repetitions;
  for (int i = 0; i <= repetitions; ++i) {
    const Measurement figures = benchmark.measure();
    if (i == 0) continue;
    ours.push_back(figures.ours);
    theirs.push_back(figures.theirs);
    ratios.push_back(RatioOf(benchmark, figures.ours, figures.theirs));
    details[ratios.back()] = figures.detail;
    if (figures.our_latency.has_value()) our_latencies.push_back(*figures.our_latency);
    if (figures.their_latency.has_value()) their_latencies.push_back(*figures.their_latency);
  }
  Row row = {.value = Median(ours), .versus_value = Median(theirs)};
  row.ratio = RatioOf(benchmark, row.value, row.versus_value);
  row.low = *std::min_element(ratios.begin(), ratios.end());
  row.high = *std::max_element(ratios.begin(), ratios.end());
  row.latency = MedianLatency(our_latencies);
  row.versus_latency = MedianLatency(their_latencies);
  row.detail = details[Median(ratios)];
  results_.push_back({benchmark, row, IsMet(benchmark.bar, row.ratio)});
  Print(results_.back());
}

void Report::Print(const Result& result) {
  const auto& [benchmark, row, met] = result;
  std::printf("%s\n  %s %s", benchmark.name.c_str(), Rounded(row.value).c_str(),
              benchmark.unit.c_str());
  if (!benchmark.versus.empty()) {
    std::printf(", %s %s: ratio %s", benchmark.versus.c_str(), Rounded(row.versus_value).c_str(),
                Rounded(row.ratio).c_str());
  }
  std::printf(" (%s to %s)", Rounded(row.low).c_str(), Rounded(row.high).c_str());
  if (met.has_value()) {
    std::printf(", %s: %s", BarText(benchmark.bar).c_str(), *met ? "met" : "MISSED");
  }
  if (HasChanged(result)) {
    const Row& before = before_.at(benchmark.name);
    std::printf(", MOVED from %s to %s", Rounded(before.low).c_str(), Rounded(before.high).c_str());
  }
  if (row.latency.has_value()) {
    std::printf("\n  latency in microseconds: %s", LatencyText(*row.latency).c_str());
  }
  if (row.versus_latency.has_value()) {
    std::printf("; %s: %s", benchmark.versus.c_str(), LatencyText(*row.versus_latency).c_str());
  }
  std::printf("\n");
  if (!row.detail.empty()) std::printf("  %s\n", row.detail.c_str());
  if (!benchmark.remark.empty()) std::printf("  %s\n", benchmark.remark.c_str());
  std::fflush(stdout);
}

bool Report::HasChanged(const Result& result) const {
  const auto before = before_.find(result.benchmark.name);
  if (before == before_.end()) return false;
  return result.row.low > before->second.high || result.row.high < before->second.low;
}

void Report::WriteJson() const {
  if (settings_.json.empty()) return;
  nlohmann::ordered_json rows = nlohmann::ordered_json::array();
  for (const auto& [benchmark, row, met] : results_) {
    const bool alone = benchmark.versus.empty();
    nlohmann::ordered_json out = {{"name", benchmark.name},  {"value", row.value},
                                  {"unit", benchmark.unit},  {"versus", nullptr},
                                  {"versus_value", nullptr}, {"ratio", nullptr},
                                  {"low", row.low},          {"high", row.high},
                                  {"bar", nullptr},          {"met", nullptr}};
    if (!alone) {
      out["versus"] = benchmark.versus;
      out["versus_value"] = row.versus_value;
      out["ratio"] = row.ratio;
    }
    if (met.has_value()) {
      out["bar"] = benchmark.bar.bar;
      out["met"] = *met;
    }
    if (row.latency.has_value()) {
      out["p50_us"] = row.latency->p50_us;
      out["p99_us"] = row.latency->p99_us;
    }
    if (row.versus_latency.has_value()) {
      out["versus_p50_us"] = row.versus_latency->p50_us;
      out["versus_p99_us"] = row.versus_latency->p99_us;
    }
    if (!row.detail.empty()) out["detail"] = row.detail;
    rows.push_back(std::move(out));
  }
  std::ofstream file(settings_.json);
  file << rows.dump(1) << "\n";
  file.close();
  Check(static_cast<bool>(file), "cannot write the --json file");
}

void Report::PrintSummary() const {
  std::size_t with_bar = 0;
  std::string missed;
  std::string moved;
  for (const Result& result : results_) {
    with_bar += result.met.has_value() ? 1 : 0;
    if (!result.met.value_or(true)) missed += " " + result.benchmark.name;
    if (HasChanged(result)) moved += " " + result.benchmark.name;
  }
  std::printf("\n%zu rows, %zu with a bar; missed:%s\n", results_.size(), with_bar,
              missed.empty() ? " none" : missed.c_str());
  if (!settings_.compare.empty()) {
    std::printf("moved beyond the spread since %s:%s\n", settings_.compare.c_str(),
                moved.empty() ? " none" : moved.c_str());
  }
}

}  // namespace eventlog::bench
