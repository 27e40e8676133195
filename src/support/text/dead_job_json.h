// The JSON form of a dead job, for the CLI and the console.
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "eventlog/dead_jobs.h"
#include "text/record_json.h"

namespace eventlog::inline v1::text {

// The reason and the details are encoded like the value of a record.
inline nlohmann::ordered_json JsonOfDeadJob(const DeadJob& dead) {
  const auto encode = [](const RecordFields& record) {
    std::string text;
    AppendJson(record, &text);
    return nlohmann::ordered_json::parse(text);
  };
  return {{"id", dead.job.id},
          {"topic", dead.topic},
          {"partition", dead.job.partition},
          {"offset", dead.job.offset},
          {"tries", dead.job.delivery_count},
          {"reason", encode({.value = dead.job.outcome})["value"]},
          {"details", encode({.value = dead.details})["value"]},
          {"letter", encode(FieldsOf(dead.letter))}};
}

}  // namespace eventlog::inline v1::text
