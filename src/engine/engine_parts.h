// Connects the parts of an Engine. Only the Engine's own source files include this.
#pragma once

#include "engine/append/appender.h"
#include "engine/engine.h"
#include "engine/local_mutations.h"
#include "engine/maintenance/background_tasks.h"
#include "engine/maintenance/checkpointer.h"
#include "engine/maintenance/compactor.h"
#include "engine/maintenance/eraser.h"
#include "engine/maintenance/retention_manager.h"
#include "engine/offsets/group_offsets.h"
#include "engine/queues/queues.h"
#include "engine/replicas/replica_applier.h"
#include "engine/replicas/replica_copier.h"
#include "engine/replicas/replica_erasures.h"
#include "engine/replicas/replicas.h"
#include "engine/send/sender.h"
#include "engine/storage/locked_directory.h"
#include "engine/storage/log_loader.h"
#include "engine/storage/log_storage.h"
#include "engine/topics/open_topics.h"
#include "engine/topics/topic_manager.h"
#include "engine/transactions/producer_snapshots.h"
#include "engine/transactions/transaction_expiry.h"

namespace eventlog::inline v1::internal {

// A part may point to a later one, but its constructor and destructor use only earlier ones. Of the
// tasks that are due at the same time, those of earlier parts run first.
struct Engine::Parts {
  explicit Parts(Engine* owner) : engine(owner) {}

  Engine* const engine;
  Sender sender{{.options = &engine->options_,
                 .time = &engine->time_,
                 .gate = &engine->gate_,
                 .scheduler = &engine->scheduler_,
                 .role = &engine->role_,
                 .storage = engine->storage_.get(),
                 .topics = &topics,
                 .after_task = [this] { engine->RunCallbacks(); }}};
  Checkpointer checkpointer{{.options = &engine->options_,
                             .time = &engine->time_,
                             .health = &engine->health_,
                             .role = &engine->role_,
                             .storage = engine->storage_.get(),
                             .topics = &topics,
                             .checkpointed = checkpointed,
                             .schedule_compaction = [this] { compactor.Schedule(); },
                             .needs_erasure = [this] { return eraser.is_needed(); }}};
  BackgroundTasks tasks{{.options = &engine->options_,
                         .health = &engine->health_,
                         .scheduler = &engine->scheduler_,
                         .partition_events = engine->notifier_.partition_events(),
                         .storage = engine->storage_.get(),
                         .topics = &topics,
                         .checkpointer = &checkpointer,
                         .retention = &retention}};
  const Appender appender{{.role = &engine->role_,
                           .storage = engine->storage_.get(),
                           .replicator = &engine->replicator_,
                           .tasks = &tasks,
                           .admission = {engine->storage_.get(), &checkpointer, &retention}}};
  GroupOffsets groups{{.options = &engine->options_,
                       .time = &engine->time_,
                       .health = &engine->health_,
                       .scheduler = &engine->scheduler_,
                       .role = &engine->role_,
                       .topics = &topics,
                       .topic_manager = &topic_manager,
                       .tasks = &tasks,
                       .appender = &appender,
                       .queues = &queues}};
  Queues queues{{.options = &engine->options_,
                 .time = &engine->time_,
                 .replicator = &engine->replicator_,
                 .topics = &topics,
                 .offsets = groups.store(),
                 .checkpointer = &checkpointer,
                 .topic_manager = &topic_manager,
                 .appender = &appender}};
  CheckpointedTopic* const checkpointed[2] = {&groups, &queues};
  OpenTopics topics{groups.memberships()};
  RetentionManager retention{{.options = &engine->options_,
                              .time = &engine->time_,
                              .health = &engine->health_,
                              .scheduler = &engine->scheduler_,
                              .notifier = &engine->notifier_,
                              .role = &engine->role_,
                              .replicator = &engine->replicator_,
                              .topics = &topics,
                              .offsets = groups.store(),
                              .shares = queues.groups(),
                              .checkpointer = &checkpointer,
                              .eraser = &eraser,
                              .compactor = &compactor,
                              .producers = &producer_snapshots}};
  Eraser eraser{{.options = &engine->options_,
                 .health = &engine->health_,
                 .scheduler = &engine->scheduler_,
                 .notifier = &engine->notifier_,
                 .replicas = engine->replicas_.get(),
                 .storage = engine->storage_.get(),
                 .topics = &topics,
                 .checkpointer = &checkpointer}};
  Compactor compactor{{.topics = &topics,
                       .time = &engine->time_,
                       .health = &engine->health_,
                       .gate = &engine->gate_,
                       .scheduler = &engine->scheduler_,
                       .storage = engine->storage_.get(),
                       .checkpointer = &checkpointer,
                       .eraser = &eraser,
                       .partition_events = engine->notifier_.partition_events(),
                       .tombstones = {.time = &engine->time_,
                                      .role = &engine->role_,
                                      .notifier = &engine->notifier_,
                                      .replicas = engine->replicas_.get(),
                                      .groups = &groups,
                                      .shares = queues.groups()}}};
  TransactionExpiry transaction_expiry{{.options = &engine->options_,
                                        .time = &engine->time_,
                                        .scheduler = &engine->scheduler_,
                                        .role = &engine->role_,
                                        .storage = engine->storage_.get(),
                                        .topics = &topics,
                                        .appender = &appender,
                                        .groups = &groups}};
  ProducerSnapshots producer_snapshots{{.options = &engine->options_,
                                        .time = &engine->time_,
                                        .role = &engine->role_,
                                        .groups = &groups}};
  TopicManager topic_manager{
      {.options = &engine->options_,
       .time = &engine->time_,
       .health = &engine->health_,
       .notifier = &engine->notifier_,
       .role = &engine->role_,
       .replicator = &engine->replicator_,
       .storage = engine->storage_.get(),
       .topics = &topics,
       .groups = &groups,
       .shares = queues.groups(),
       .checkpointer = &checkpointer,
       .tasks = &tasks,
       .eraser = &eraser,
       .compactor = &compactor,
       .sender = &sender,
       .new_topic = [this](const CatalogTopic& topic) { return engine->NewTopicState(topic); }}};
  LogLoader loader{{.options = &engine->options_,
                    .time = &engine->time_,
                    .notifier = &engine->notifier_,
                    .storage = engine->storage_.get(),
                    .topics = &topics,
                    .checkpointed = checkpointed,
                    .checkpointer = &checkpointer,
                    .topic_manager = &topic_manager,
                    .eraser = &eraser}};
  const ReplicaErasures erasures{{.time = &engine->time_,
                                  .notifier = &engine->notifier_,
                                  .replicas = engine->replicas_.get(),
                                  .topics = &topics,
                                  .appender = &appender,
                                  .checkpointer = &checkpointer,
                                  .topic_manager = &topic_manager,
                                  .eraser = &eraser,
                                  .compactor = &compactor}};
  const LocalMutations local_mutations{{.writes = {.options = &engine->options_,
                                                   .time = &engine->time_,
                                                   .replicator = &engine->replicator_,
                                                   .storage = engine->storage_.get(),
                                                   .topics = &topics,
                                                   .appender = &appender,
                                                   .groups = &groups,
                                                   .queues = &queues},
                                        .health = &engine->health_,
                                        .scheduler = &engine->scheduler_,
                                        .sender = &sender,
                                        .role = &engine->role_,
                                        .topic_manager = &topic_manager,
                                        .retention = &retention,
                                        .eraser = &eraser,
                                        .compactor = &compactor,
                                        .erasures = &erasures}};
  const ReplicaApplier applier{{.time = &engine->time_,
                                .role = &engine->role_,
                                .storage = engine->storage_.get(),
                                .topics = &topics,
                                .offsets = groups.store(),
                                .memberships = groups.memberships(),
                                .queues = &queues,
                                .checkpointed = checkpointed,
                                .checkpointer = &checkpointer,
                                .topic_manager = &topic_manager,
                                .tasks = &tasks,
                                .eraser = &eraser}};
  const ReplicaCopier copier{{.options = &engine->options_,
                              .storage = engine->storage_.get(),
                              .topics = &topics,
                              .checkpointed = checkpointed,
                              .checkpointer = &checkpointer,
                              .topic_manager = &topic_manager,
                              .applier = &applier}};
};

}  // namespace eventlog::inline v1::internal
