// The application of the conformance test, with franz-go.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	ctx := context.Background()
	client, err := kgo.NewClient(
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		kgo.ConsumerGroup("billing"),
		kgo.ConsumeTopics("orders"),
	)
	if err != nil {
		log.Fatal(err)
	}
	for {
		fetches := client.PollFetches(ctx)
		// The client reports a lost group session as an error, and then rejoins.
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		for _, order := range fetches.Records() {
			fmt.Printf("%s\n", order.Value)
			if err := client.ProduceSync(ctx, &kgo.Record{Topic: "bills", Value: order.Value}).FirstErr(); err != nil {
				log.Fatal(err)
			}
		}
	}
}
