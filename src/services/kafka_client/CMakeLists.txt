# eventlog::kafka_client: a client for Apache Kafka clusters, built on librdkafka.
if(NOT kafka_client IN_LIST EVENTLOG_CONNECTORS)
  return()
endif()
eventlog_connector(kafka_client
  PACKAGES RdKafka LIBRARIES RdKafka::rdkafka
  SOURCES admin_request.cc client.cc consumer_partitions.cc consumer_positions.cc error_codes.cc
          group_client.cc groups.cc hand_over.cc kafka_cluster.cc kafka_consumer.cc kafka_log.cc
          kafka_producer.cc kafka_topic.cc mirror.cc mirror_task.cc mirrored_groups.cc
          mirrored_topic.cc positions.cc positions_reader.cc produce.cc remote_retention.cc
          retention_watch.cc sender.cc session.cc skipped_topics.cc stranded.cc topics.cc
          transactional_producer.cc writer.cc)
