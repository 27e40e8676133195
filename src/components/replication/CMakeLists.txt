# eventlog::replication: leader-follower replication of a log.
eventlog_component(replication
  SOURCES copy_source.cc copy_target.cc entry_chain.cc entry_store.cc fault_network.cc messages.cc
          replica.cc replica_coordinating.cc replica_following.cc replica_leading.cc replica_node.cc
          replica_protocol.cc turns.cc)
