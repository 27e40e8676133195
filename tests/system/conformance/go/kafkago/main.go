// The application of the conformance test, with kafka-go.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/segmentio/kafka-go"
)

func main() {
	ctx := context.Background()
	brokers := strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, GroupID: "billing", Topic: "orders"})
	// By default, each write would wait a second for more records, and for no acknowledgement.
	writer := kafka.Writer{Addr: kafka.TCP(brokers...), Topic: "bills", BatchSize: 1, RequiredAcks: kafka.RequireAll}
	for {
		order, err := reader.FetchMessage(ctx)
		if err != nil {
			log.Print(err) // the reader reports a broker that it cannot reach, and keeps trying
			continue
		}
		fmt.Printf("%s\n", order.Value)
		// The writer's own retries can end before it next refreshes its metadata.
		for writer.WriteMessages(ctx, kafka.Message{Value: order.Value}) != nil {
			log.Print("cannot write the bill; retrying")
		}
		if err := reader.CommitMessages(ctx, order); err != nil {
			log.Print(err) // a reset has removed the member
		}
	}
}
