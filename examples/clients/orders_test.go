// Tests that share one broker: eventlog serve --memory -- go test -p 1 ./...
package main

import (
	"context"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"
)

// control posts a request to the broker's control API, and fails the test after an error.
func control(t *testing.T, path, body string) {
	t.Helper()
	url := "http://" + os.Getenv("KAFKA_BOOTSTRAP_SERVERS") + path
	response, err := http.Post(url, "application/json", strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		reason, _ := io.ReadAll(response.Body)
		t.Fatalf("%s: %s", path, reason)
	}
}

// newClient resets the broker, and returns a client that is closed when the test ends.
func newClient(t *testing.T, options ...kgo.Opt) *kgo.Client {
	t.Helper()
	control(t, "/reset", "")
	control(t, "/topics", `{"name": "orders", "partitions": 2}`)
	client, err := kgo.NewClient(append(options, kgo.SeedBrokers(os.Getenv("KAFKA_BOOTSTRAP_SERVERS")))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

func TestAnOrderIsRetriedAfterAnError(t *testing.T) {
	client := newClient(t)
	control(t, "/faults", `{"api": "Produce", "error": "NOT_LEADER_OR_FOLLOWER"}`)
	if err := place(context.Background(), client, "order-1"); err != nil {
		t.Fatal(err)
	}
	control(t, "/wait", `{"topic": "orders", "count": 1}`)
}

func TestBillingCommitsItsOrders(t *testing.T) {
	client := newClient(t, kgo.ConsumerGroup("billing"), kgo.ConsumeTopics("orders"))
	control(t, "/topics/orders", `{"value": "order-1"}`)
	if err := bill(context.Background(), client, 1); err != nil {
		t.Fatal(err)
	}
	control(t, "/wait/commits", `{"group": "billing"}`)
}
