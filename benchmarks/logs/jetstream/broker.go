package main

import (
	"context"
	"log"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	streamName = "S"
	subject    = "s" // short, because JetStream stores it with every message

	// maxInFlight limits asynchronous publishes, and the messages that a replay prefetches.
	maxInFlight = 2000
)

// A broker is an embedded server with one stream, and an in-process connection to it.
type broker struct {
	server *server.Server
	client jetstream.JetStream
	stream jetstream.Stream
}

func startBroker(job job) *broker {
	embedded := must(server.NewServer(&server.Options{
		JetStream:  true,
		StoreDir:   job.directory,
		SyncAlways: job.durable,
		NoSigs:     true,
		DontListen: job.operation != "send", // only the receiving process needs TCP
		Host:       "127.0.0.1",
		Port:       server.RANDOM_PORT,
	}))
	embedded.Start()
	if !embedded.ReadyForConnections(20 * time.Second) {
		log.Fatal("the server did not start within 20 s")
	}
	connection := must(nats.Connect("", nats.InProcessServer(embedded)))
	client := must(jetstream.New(connection, jetstream.WithPublishAsyncMaxPending(maxInFlight)))
	stream := must(client.CreateOrUpdateStream(context.Background(), jetstream.StreamConfig{
		Name:     streamName,
		Subjects: []string{subject},
		Storage:  jetstream.FileStorage,
		// AsyncPersistMode would acknowledge messages that a crash of the process loses, which
		// eventlog's process durability does not. It would also override SyncAlways.
		PersistMode: jetstream.DefaultPersistMode,
	}))
	b := &broker{server: embedded, client: client, stream: stream}
	b.checkSettings(job)
	return b
}

// checkSettings compares the settings that the server reports with the requested ones.
func (b *broker) checkSettings(job job) {
	if syncAlways := b.server.JetStreamConfig().SyncAlways; syncAlways != job.durable {
		log.Fatalf("SyncAlways is %t, expected %t", syncAlways, job.durable)
	}
	config := b.stream.CachedInfo().Config
	if config.Storage != jetstream.FileStorage {
		log.Fatalf("the storage type is %v, expected %v", config.Storage, jetstream.FileStorage)
	}
	if config.PersistMode != jetstream.DefaultPersistMode {
		log.Fatalf("the persist mode is %v, expected the default", config.PersistMode)
	}
}

// publish returns when the server has acknowledged the message.
func (b *broker) publish(value []byte) {
	must(b.client.Publish(context.Background(), subject, value))
}

func (b *broker) stop() {
	b.server.Shutdown()
	b.server.WaitForShutdown()
}
