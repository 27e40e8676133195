#include "system/fuzz/target.h"

namespace eventlog::test {

std::map<std::string, FuzzTarget>& FuzzTargets() {
  static std::map<std::string, FuzzTarget> targets;  // constructed before the first registration
  return targets;
}

}  // namespace eventlog::test
