package main

import (
	"context"
	"log"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

func appendRecords(job job, broker *broker) {
	measureLoad(job, broker, broker.publish)
}

// fill only prepares a replay, so it need not wait for each acknowledgement.
func fill(job job, broker *broker) {
	measureLoad(job, broker, func(value []byte) {
		// The client keeps the value for retries, and the caller overwrites it.
		must(broker.client.PublishAsync(subject, slices.Clone(value), jetstream.WithStallWait(time.Minute)))
	})
}

// replay uses an ordered consumer, which sends no acknowledgements.
func replay(job job, broker *broker) {
	stored := int64(broker.stream.CachedInfo().State.Msgs)
	start := time.Now()
	consumer := must(broker.stream.OrderedConsumer(context.Background(), jetstream.OrderedConsumerConfig{}))
	messages := must(consumer.Messages(jetstream.PullMaxMessages(maxInFlight)))
	defer messages.Stop()
	var read tally
	for read.count < stored {
		value := must(messages.Next()).Data()
		if len(value) != job.valueBytes {
			log.Fatalf("a record has %d bytes, expected %d", len(value), job.valueBytes)
		}
		read.count++
		read.sum += numberOf(value)
	}
	printThroughput(read.count, time.Since(start), read)
}
