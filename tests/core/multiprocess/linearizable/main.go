// Uses Porcupine to check that the histories printed by ../history.cc are linearizable: each call
// must appear to take effect at one instant between its start and its end.
//
//	go run . PROGRAM [HISTORIES]
package main

import (
	"fmt"
	"log"
	"math"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	noValue = -1
	unknown = -3 // offset of a record whose process was killed before the append returned
)

type call struct {
	key                     int
	kind                    string
	expected, value, offset int64
}

// The newest record of a key.
type record struct{ value, offset int64 }

func step(state, input, _ any) (bool, any) {
	last, c := state.(record), input.(call)
	mayBeAt := last.offset == c.offset || last.offset == unknown
	switch {
	case c.kind == "latest":
		return last.value == c.value && mayBeAt, record{c.value, c.offset}
	case c.kind == "conflict":
		return last.offset != c.expected && mayBeAt, last
	case last.offset == c.expected:
		return c.offset > last.offset || c.offset == unknown, record{c.value, c.offset}
	}
	return c.offset == unknown, last
}

var model = porcupine.Model{
	Init: func() any { return record{noValue, noValue} },
	Step: step,
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		keys := make([][]porcupine.Operation, 4)
		for _, operation := range history {
			key := operation.Input.(call).key
			keys[key] = append(keys[key], operation)
		}
		return keys
	},
}

func historyOf(program string, seed int) []porcupine.Operation {
	command := exec.Command(program, strconv.Itoa(seed))
	command.Stderr = os.Stderr
	output, err := command.Output()
	if err != nil {
		log.Fatalf("seed %d: %v", seed, err)
	}
	var history []porcupine.Operation
	for line := range strings.SplitSeq(strings.TrimSpace(string(output)), "\n") {
		var o porcupine.Operation
		var c call
		_, err := fmt.Sscan(line, &o.ClientId, &c.key, &o.Call, &o.Return, &c.kind, &c.expected,
			&c.value, &c.offset)
		if err != nil {
			log.Fatalf("seed %d: %q: %v", seed, line, err)
		}
		if o.Return == 0 {
			o.Return, c.offset = math.MaxInt64, unknown
		}
		o.Input = c
		history = append(history, o)
	}
	return history
}

// withStaleRead returns a prefix of a history, followed by a stale read that finds nothing.
func withStaleRead(history []porcupine.Operation) []porcupine.Operation {
	for i, o := range history {
		if c := o.Input.(call); c.kind == "append" && c.offset != unknown {
			stale := call{key: c.key, kind: "latest", value: noValue, offset: noValue}
			return append(history[:i+1:i+1],
				porcupine.Operation{Input: stale, Call: o.Return + 1, Return: o.Return + 2})
		}
	}
	return nil
}

func main() {
	histories := 2
	if len(os.Args) > 2 {
		histories, _ = strconv.Atoi(os.Args[2])
	}
	for seed := 1; seed <= histories; seed++ {
		history := historyOf(os.Args[1], seed)
		result := porcupine.CheckOperationsTimeout(model, history, 2*time.Minute)
		fmt.Printf("seed %d: %d calls: %s\n", seed, len(history), result)
		if result != porcupine.Ok {
			os.Exit(1)
		}
		if porcupine.CheckOperations(model, withStaleRead(history)) {
			log.Fatal("the model accepts a stale read")
		}
	}
}
