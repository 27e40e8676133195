// Admin requests that describe, alter and delete the offsets of share groups.
#pragma once

#include "engine/engine.h"
#include "kafka/groups/share_records.h"
#include "kafka/protocol/share_messages.h"
#include "kafka/request/topic_finder.h"

namespace eventlog::inline v1::kafka {

// Thread-safe. Functions that change offsets block on disk I/O.
class ShareOffsets {
 public:
  ShareOffsets(internal::Engine* engine, TopicFinder* topics, ShareRecords* records)
      : engine_(engine), topics_(topics), records_(records) {}

  DescribeShareGroupOffsetsResponse Describe(const DescribeShareGroupOffsetsRequest& request);
  // Alter and Delete require a group without members.
  AlterShareGroupOffsetsResponse Alter(const AlterShareGroupOffsetsRequest& request);
  DeleteShareGroupOffsetsResponse Delete(const DeleteShareGroupOffsetsRequest& request);

 private:
  internal::Engine* const engine_;
  TopicFinder* const topics_;
  ShareRecords* const records_;
};

}  // namespace eventlog::inline v1::kafka
