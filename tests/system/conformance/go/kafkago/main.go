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
	// By default, each write would wait a second for more records.
	writer := kafka.Writer{Addr: kafka.TCP(brokers...), Topic: "bills", BatchSize: 1}
	for {
		order, err := reader.FetchMessage(ctx)
		if err != nil {
			log.Fatal(err)
		}
		fmt.Printf("%s\n", order.Value)
		if err := writer.WriteMessages(ctx, kafka.Message{Value: order.Value}); err != nil {
			log.Fatal(err)
		}
		if err := reader.CommitMessages(ctx, order); err != nil {
			log.Print(err) // a reset has removed the member
		}
	}
}
