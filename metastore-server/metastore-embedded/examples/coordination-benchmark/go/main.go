// Command recipes runs one workload of CoordinationBenchmark with etcd's STM or queue.
// It prints the operations per second, the number that failed, and the nanoseconds of the longest.
package main

import (
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	recipe "go.etcd.io/etcd/client/v3/experimental/recipes"
)

const accounts = 100

func add(stm concurrency.STM, key string, delta int) {
	value, _ := strconv.Atoi(stm.Get(key)) // an absent key counts as 0
	stm.Put(key, strconv.Itoa(value+delta))
}

func workloads(client *clientv3.Client, queueName, job string) map[string]func() error {
	transact := func(apply func(concurrency.STM)) error {
		_, err := concurrency.NewSTM(client, func(stm concurrency.STM) error {
			apply(stm)
			return nil
		})
		return err
	}
	queue := recipe.NewQueue(client, queueName)
	return map[string]func() error{
		"transfer": func() error {
			from := rand.IntN(accounts)
			to := (from + 1 + rand.IntN(accounts-1)) % accounts
			return transact(func(stm concurrency.STM) {
				add(stm, "accounts/"+strconv.Itoa(from), -1)
				add(stm, "accounts/"+strconv.Itoa(to), 1)
			})
		},
		"counter": func() error {
			return transact(func(stm concurrency.STM) { add(stm, "counter", 1) })
		},
		"fill": func() error { return queue.Enqueue(job) },
		"queue": func() error {
			if err := queue.Enqueue(job); err != nil {
				return err
			}
			_, err := queue.Dequeue()
			return err
		},
	}
}

func main() {
	endpoint := flag.String("endpoint", "", "etcd's client URL")
	workers := flag.Int("workers", 1, "number of concurrent workers")
	duration := flag.Duration("duration", 3*time.Second, "how long the workers start operations")
	count := flag.Int64("count", -1, "number of operations, instead of a duration")
	clients := flag.Int("clients", 1, "number of connections that the workers share")
	queueName := flag.String("queue", "queue", "prefix of the queue's keys")
	jobBytes := flag.Int("bytes", 100, "size of a job")
	flag.Parse()
	var operations []func() error
	for range *clients {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{*endpoint}})
		if err != nil {
			log.Fatal(err)
		}
		operation, known := workloads(client, *queueName+"/", strings.Repeat("x", *jobBytes))[flag.Arg(0)]
		if !known {
			log.Fatalf("unknown workload %q", flag.Arg(0))
		}
		operations = append(operations, operation)
	}

	var started, done, failed atomic.Int64
	var running sync.WaitGroup
	longest := make([]time.Duration, *workers)
	start := time.Now()
	for worker := range *workers {
		operation := operations[worker%len(operations)]
		running.Go(func() {
			for started.Add(1) <= *count || (*count < 0 && time.Since(start) < *duration) {
				called := time.Now()
				if operation() == nil {
					done.Add(1)
				} else {
					failed.Add(1)
				}
				longest[worker] = max(longest[worker], time.Since(called))
			}
		})
	}
	running.Wait()
	fmt.Println(float64(done.Load())/time.Since(start).Seconds(), failed.Load(), slices.Max(longest).Nanoseconds())
}
