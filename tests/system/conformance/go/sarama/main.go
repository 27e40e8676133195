// The application of the conformance test, with sarama.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/IBM/sarama"
)

type billing struct{ producer sarama.SyncProducer }

func (billing) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (billing) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (b billing) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for order := range claim.Messages() {
		fmt.Printf("%s\n", order.Value)
		_, _, err := b.producer.SendMessage(&sarama.ProducerMessage{Topic: "bills", Value: sarama.ByteEncoder(order.Value)})
		check(err)
		session.MarkMessage(order, "")
	}
	return nil
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	brokers := strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")
	producer, err := sarama.NewSyncProducer(brokers, nil)
	check(err)
	group, err := sarama.NewConsumerGroup(brokers, "billing", nil)
	check(err)
	for {
		check(group.Consume(context.Background(), []string{"orders"}, billing{producer}))
	}
}
