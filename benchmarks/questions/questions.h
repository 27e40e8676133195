// All questions, by topic. The file of each function describes how they are measured.
#pragma once

#include "harness/question.h"

namespace eventlog::bench {

Questions ProcessQuestions(const Settings& settings);
Questions BulkQuestions(const Settings& settings);
Questions DiskQuestions(const Settings& settings);
Questions FollowQuestions(const Settings& settings);
Questions SharedQuestions(const Settings& settings);
Questions PollQuestions(const Settings& settings);
Questions WakeUpQuestions(const Settings& settings);
Questions OpenQuestions(const Settings& settings);
Questions KeyQuestions(const Settings& settings);
Questions GroupQuestions(const Settings& settings);
Questions JobQuestions(const Settings& settings);
Questions ReplicaQuestions(const Settings& settings);
Questions KafkaQuestions(const Settings& settings);
Questions ScaleQuestions(const Settings& settings);
Questions TopicQuestions(const Settings& settings);
Questions OutboxQuestions(const Settings& settings);
Questions StreamQuestions(const Settings& settings);
Questions FootprintQuestions(const Settings& settings);

Questions AllQuestions(const Settings& settings);

}  // namespace eventlog::bench
