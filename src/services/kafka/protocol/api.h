// The supported APIs and their version ranges, as advertised by ApiVersions.
#pragma once

#include <cstdint>
#include <string_view>

namespace eventlog::inline v1::kafka {

struct Api {
  int16_t key = 0;
  int16_t min_version = 0;
  int16_t max_version = 0;
  int16_t flexible_from = 0;  // first version with the flexible encoding; see wire.h
  std::string_view name = {};
};

constexpr int16_t kNeverFlexible = INT16_MAX;

namespace api {
// Produce versions 0 to 2 are advertised only because clients otherwise silently stop compressing
// their batches. Requests with those versions are still rejected as unsupported.
constexpr Api kProduce = {0, 0, 13, 9, "Produce"};
constexpr Api kFetch = {1, 4, 18, 12, "Fetch"};
constexpr Api kListOffsets = {2, 1, 11, 6, "ListOffsets"};
constexpr Api kMetadata = {3, 0, 13, 9, "Metadata"};
constexpr Api kOffsetCommit = {8, 2, 10, 8, "OffsetCommit"};
constexpr Api kOffsetFetch = {9, 1, 10, 6, "OffsetFetch"};
constexpr Api kFindCoordinator = {10, 0, 6, 3, "FindCoordinator"};
constexpr Api kJoinGroup = {11, 0, 9, 6, "JoinGroup"};
constexpr Api kHeartbeat = {12, 0, 4, 4, "Heartbeat"};
constexpr Api kLeaveGroup = {13, 0, 5, 4, "LeaveGroup"};
constexpr Api kSyncGroup = {14, 0, 5, 4, "SyncGroup"};
constexpr Api kDescribeGroups = {15, 0, 6, 5, "DescribeGroups"};
constexpr Api kListGroups = {16, 0, 5, 3, "ListGroups"};
constexpr Api kSaslHandshake = {17, 0, 1, kNeverFlexible, "SaslHandshake"};
constexpr Api kApiVersions = {18, 0, 5, 3, "ApiVersions"};
constexpr Api kCreateTopics = {19, 2, 7, 5, "CreateTopics"};
constexpr Api kDeleteTopics = {20, 1, 6, 4, "DeleteTopics"};
constexpr Api kDeleteRecords = {21, 0, 2, 2, "DeleteRecords"};
constexpr Api kInitProducerId = {22, 0, 5, 2, "InitProducerId"};
constexpr Api kOffsetForLeaderEpoch = {23, 2, 4, 4, "OffsetForLeaderEpoch"};
constexpr Api kAddPartitionsToTxn = {24, 0, 5, 3, "AddPartitionsToTxn"};
constexpr Api kAddOffsetsToTxn = {25, 0, 4, 3, "AddOffsetsToTxn"};
constexpr Api kEndTxn = {26, 0, 5, 3, "EndTxn"};
constexpr Api kWriteTxnMarkers = {27, 1, 2, 1, "WriteTxnMarkers"};
constexpr Api kTxnOffsetCommit = {28, 0, 6, 3, "TxnOffsetCommit"};
constexpr Api kDescribeAcls = {29, 1, 3, 2, "DescribeAcls"};
constexpr Api kCreateAcls = {30, 1, 3, 2, "CreateAcls"};
constexpr Api kDeleteAcls = {31, 1, 3, 2, "DeleteAcls"};
constexpr Api kDescribeConfigs = {32, 1, 4, 4, "DescribeConfigs"};
constexpr Api kAlterConfigs = {33, 0, 2, 2, "AlterConfigs"};
constexpr Api kAlterReplicaLogDirs = {34, 1, 2, 2, "AlterReplicaLogDirs"};
constexpr Api kDescribeLogDirs = {35, 1, 5, 2, "DescribeLogDirs"};
constexpr Api kSaslAuthenticate = {36, 0, 2, 2, "SaslAuthenticate"};
constexpr Api kCreatePartitions = {37, 0, 3, 2, "CreatePartitions"};
constexpr Api kDeleteGroups = {42, 0, 3, 2, "DeleteGroups"};
constexpr Api kElectLeaders = {43, 0, 2, 2, "ElectLeaders"};
constexpr Api kIncrementalAlterConfigs = {44, 0, 1, 1, "IncrementalAlterConfigs"};
constexpr Api kAlterPartitionReassignments = {45, 0, 1, 0, "AlterPartitionReassignments"};
constexpr Api kListPartitionReassignments = {46, 0, 0, 0, "ListPartitionReassignments"};
constexpr Api kOffsetDelete = {47, 0, 0, kNeverFlexible, "OffsetDelete"};
constexpr Api kDescribeClientQuotas = {48, 0, 1, 1, "DescribeClientQuotas"};
constexpr Api kDescribeUserScramCredentials = {50, 0, 0, 0, "DescribeUserScramCredentials"};
constexpr Api kAlterUserScramCredentials = {51, 0, 0, 0, "AlterUserScramCredentials"};
constexpr Api kDescribeQuorum = {55, 0, 2, 0, "DescribeQuorum"};
constexpr Api kDescribeCluster = {60, 0, 2, 0, "DescribeCluster"};
constexpr Api kDescribeProducers = {61, 0, 0, 0, "DescribeProducers"};
constexpr Api kDescribeTransactions = {65, 0, 0, 0, "DescribeTransactions"};
constexpr Api kListTransactions = {66, 0, 2, 0, "ListTransactions"};
constexpr Api kConsumerGroupHeartbeat = {68, 0, 1, 0, "ConsumerGroupHeartbeat"};
constexpr Api kConsumerGroupDescribe = {69, 0, 1, 0, "ConsumerGroupDescribe"};
constexpr Api kListConfigResources = {74, 0, 1, 0, "ListConfigResources"};
constexpr Api kDescribeTopicPartitions = {75, 0, 0, 0, "DescribeTopicPartitions"};
constexpr Api kShareGroupHeartbeat = {76, 1, 1, 0, "ShareGroupHeartbeat"};
constexpr Api kShareGroupDescribe = {77, 1, 1, 0, "ShareGroupDescribe"};
constexpr Api kShareFetch = {78, 1, 2, 0, "ShareFetch"};
constexpr Api kShareAcknowledge = {79, 1, 2, 0, "ShareAcknowledge"};
constexpr Api kDescribeShareGroupOffsets = {90, 0, 1, 0, "DescribeShareGroupOffsets"};
constexpr Api kAlterShareGroupOffsets = {91, 0, 0, 0, "AlterShareGroupOffsets"};
constexpr Api kDeleteShareGroupOffsets = {92, 0, 0, 0, "DeleteShareGroupOffsets"};
}  // namespace api

}  // namespace eventlog::inline v1::kafka
