package main

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	warmUpRecords = 2000
	catchUpTime   = 200 * time.Millisecond
	sendInterval  = 200 * time.Microsecond
)

// urlFile tells the receiver which port the sender's server has chosen.
func urlFile(job job) string {
	return filepath.Join(job.directory, "url")
}

// nowNs reads the wall clock, because Go's monotonic times are relative to the start of a process.
func nowNs() int64 {
	return time.Now().UnixNano()
}

func send(job job, broker *broker) {
	check(os.WriteFile(urlFile(job), []byte(broker.server.ClientURL()), 0o600))
	value := incompressibleValue(job.valueBytes)
	setNumber(value, 0) // marks the warm-up
	input := bufio.NewReader(os.Stdin)
	fmt.Println("ready")
	must(input.ReadString('\n'))
	for range warmUpRecords {
		broker.publish(value)
	}
	time.Sleep(catchUpTime)
	for range job.maxRecords {
		time.Sleep(sendInterval)
		setNumber(value, nowNs())
		broker.publish(value)
	}
	must(input.ReadString('\n')) // the receiver needs the server until it has finished
}

func receive(job job) {
	url := string(must(os.ReadFile(urlFile(job))))
	client := must(jetstream.New(must(nats.Connect(url))))
	consumer := must(client.OrderedConsumer(context.Background(), streamName, jetstream.OrderedConsumerConfig{}))
	messages := must(consumer.Messages())
	defer messages.Stop()
	latenciesNs := make([]int64, 0, job.maxRecords)
	fmt.Println("ready")
	for len(latenciesNs) < job.maxRecords {
		if sentNs := numberOf(must(messages.Next()).Data()); sentNs != 0 {
			latenciesNs = append(latenciesNs, nowNs()-sentNs)
		}
	}
	slices.Sort(latenciesNs)
	count := len(latenciesNs)
	fmt.Println("=", count, latenciesNs[count/2], latenciesNs[count*99/100])
}
