package main

import (
	"encoding/binary"
	"fmt"
	"math/rand"
	"sync"
	"time"
)

// A tally identifies a set of records, so that a reader's set can be compared with a writer's.
type tally struct {
	count int64
	sum   int64 // of the record numbers
}

func (t tally) plus(other tally) tally {
	return tally{count: t.count + other.count, sum: t.sum + other.sum}
}

func printThroughput(timedRecords int64, elapsed time.Duration, all tally) {
	fmt.Println("=", timedRecords, elapsed.Seconds(), all.count, all.sum)
}

func incompressibleValue(size int) []byte {
	value := make([]byte, size)
	rand.New(rand.NewSource(1)).Read(value)
	return value
}

func setNumber(value []byte, number int64) {
	binary.LittleEndian.PutUint64(value, uint64(number))
}

func numberOf(value []byte) int64 {
	return int64(binary.LittleEndian.Uint64(value))
}

type phase struct {
	firstNumber int
	maxRecords  int
	maxSeconds  float64
}

func (p phase) run(job job, publish func(value []byte)) tally {
	start := time.Now()
	tallies := make([]tally, job.threads)
	var group sync.WaitGroup
	for thread := range job.threads {
		group.Go(func() {
			value := incompressibleValue(job.valueBytes)
			var published tally
			for i := range p.maxRecords / job.threads {
				if time.Since(start).Seconds() > p.maxSeconds {
					break
				}
				number := int64(p.firstNumber + thread*p.maxRecords + i)
				setNumber(value, number)
				publish(value)
				published.count++
				published.sum += number
			}
			tallies[thread] = published
		})
	}
	group.Wait()
	var total tally
	for _, published := range tallies {
		total = total.plus(published)
	}
	return total
}

// measureLoad runs the warm-up and the timed phase, and prints the result.
func measureLoad(job job, broker *broker, publish func(value []byte)) {
	warmUp := phase{0, job.maxRecords / 4, job.maxSeconds / 4}.run(job, publish)
	<-broker.client.PublishAsyncComplete()
	start := time.Now()
	timed := phase{job.threads * job.maxRecords, job.maxRecords, job.maxSeconds}.run(job, publish)
	<-broker.client.PublishAsyncComplete()
	printThroughput(timed.count, time.Since(start), warmUp.plus(timed))
}
