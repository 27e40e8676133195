// Timing and statistics helpers.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace eventlog::bench {

using Work = std::function<void()>;

double SecondsOf(const Work& work);

// Returns the quantile: the fraction `part` of `values`, from 0 to 1, is at or below the result.
double Percentile(std::vector<double> values, double part);
double Median(std::vector<double> values);

// Returns the duration of each call of each work, in seconds. Interleaves the works for `count`
// rounds, so that noise affects all of them equally.
std::vector<std::vector<double>> SecondsInTurn(int64_t count, const std::vector<Work>& works);

// Sleeps until another process has made `holds` true. Exits if that takes more than a minute.
void Await(const std::function<bool()>& holds);

// Exits with a message unless OK, because a measurement of failed work is meaningless.
void Check(const absl::Status& status);
void Check(bool ok, const char* what);
template <typename T>
T Value(absl::StatusOr<T> value) {
  Check(value.status());
  return *std::move(value);
}

// A temporary directory. The destructor removes it.
class Scratch {
 public:
  explicit Scratch(const std::string& parent);
  ~Scratch();
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  const std::string& path() const { return path_; }
  std::string operator/(const std::string& name) const { return path_ + "/" + name; }

 private:
  std::string path_;
};

}  // namespace eventlog::bench
