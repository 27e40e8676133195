// The campaign's producer and consumer with franz-go. history.py describes the output.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const name = "franz-go"

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func connect(options ...kgo.Opt) *kgo.Client {
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(must(os.ReadFile("members-ca.crt")))
	certificate := must(tls.LoadX509KeyPair("client.crt", "client.key"))
	return must(kgo.NewClient(append(options,
		kgo.SeedBrokers(strings.Split(os.Getenv("KAFKA_BOOTSTRAP_SERVERS"), ",")...),
		kgo.DialTLSConfig(&tls.Config{RootCAs: authorities, Certificates: []tls.Certificate{certificate}}),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, func() string { return time.Now().Format("15:04:05.000 ") })),
	)...))
}

func reportDelivery(record *kgo.Record, err error) {
	if err != nil {
		fmt.Printf("failed to send %s: %v\n", record.Value, err)
		return
	}
	fmt.Printf("acked %s %d %d\n", record.Value, record.Partition, record.Offset)
}

func produce(ctx context.Context) {
	producer := connect()
	input, endInput := context.WithCancel(ctx)
	go func() {
		must(io.ReadAll(os.Stdin))
		endInput()
	}()
	for number := 0; input.Err() == nil; number++ {
		key, value := fmt.Appendf(nil, "key-%d", number%16), fmt.Appendf(nil, "%s:%d", name, number)
		fmt.Printf("sent %s\n", value)
		producer.Produce(ctx, &kgo.Record{Topic: "orders", Key: key, Value: value}, reportDelivery)
		time.Sleep(50 * time.Millisecond)
	}
	if err := producer.Flush(ctx); err != nil {
		log.Fatal(err)
	}
	fmt.Println("finished")
}

func main() {
	ctx := context.Background()
	go produce(ctx)
	consumer := connect(kgo.ConsumerGroup(name), kgo.ConsumeTopics("orders"))
	for {
		time.Sleep(250 * time.Millisecond)
		fetches := consumer.PollFetches(ctx)
		fetches.EachError(func(_ string, _ int32, err error) {
			// The client reports a lost group session as an error, and then rejoins.
			if _, rejoins := errors.AsType[*kgo.ErrGroupSession](err); !rejoins {
				fmt.Printf("failed to read: %v\n", err)
			}
		})
		if fetches.NumRecords() == 0 {
			continue
		}
		for _, record := range fetches.Records() {
			fmt.Printf("read %s %d %d\n", record.Value, record.Partition, record.Offset)
		}
		if err := consumer.CommitRecords(ctx, fetches.Records()...); err != nil {
			log.Print(err)
		} else {
			fmt.Println("committed")
		}
	}
}
