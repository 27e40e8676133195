# eventlog::replication: leader-follower replication of a log.
eventlog_component(replication
  SOURCES copy_server.cc copy_source.cc copy_target.cc entry_chain.cc entry_store.cc
          fault_network.cc leader_election.cc messages.cc node_state.cc replica.cc
          replica_follower.cc replica_leader.cc replica_node.cc replica_protocol.cc turns.cc)
