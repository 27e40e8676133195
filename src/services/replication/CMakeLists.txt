# eventlog::replication: leader-follower replication of a log.
eventlog_component(replication
  SOURCES client_forwarder.cc copy_server.cc copy_source.cc copy_target.cc entry_chain.cc
          entry_store.cc fault_network.cc followers.cc greeter.cc leader_election.cc messages.cc
          node_state.cc operator_commands.cc peers.cc record_recovery.cc remote_command.cc
          replica.cc replica_eraser.cc replica_follower.cc replica_leader.cc replica_node.cc
          replica_notes.cc replica_protocol.cc roster.cc set_description.cc status_writer.cc
          turns.cc)
