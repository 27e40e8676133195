// Places orders and bills them in a group: eventlog serve --memory -- go run .
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	client, err := kgo.NewClient(
		kgo.SeedBrokers(os.Getenv("KAFKA_BOOTSTRAP_SERVERS")),
		kgo.AllowAutoTopicCreation(),
		kgo.ConsumerGroup("billing"),
		kgo.ConsumeTopics("orders"),
	)
	if err != nil {
		log.Fatal(err)
	}
	defer client.Close()
	if err := place(ctx, client, "order-1", "order-2", "order-3"); err != nil {
		log.Fatal(err)
	}
	if err := bill(ctx, client, 3); err != nil {
		log.Fatal(err)
	}
}

func place(ctx context.Context, client *kgo.Client, orders ...string) error {
	var records []*kgo.Record
	for _, order := range orders {
		records = append(records, &kgo.Record{Topic: "orders", Value: []byte(order)})
	}
	return client.ProduceSync(ctx, records...).FirstErr()
}

// bill commits its progress, so that the next run resumes from it.
func bill(ctx context.Context, client *kgo.Client, count int) error {
	for count > 0 {
		fetches := client.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return err
		}
		fetches.EachRecord(func(order *kgo.Record) {
			fmt.Printf("bill for %s\n", order.Value)
		})
		count -= fetches.NumRecords()
	}
	return client.CommitUncommittedOffsets(ctx)
}
