package main

import (
	"cmp"
	"context"
	"fmt"
	"math/rand"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// waitTimeout bounds every wait for the cluster. It detects a hang and is not a speed requirement.
const waitTimeout = 2 * time.Minute

// samples holds the outcome of an open loop. Failed requests have a latency too.
type samples struct {
	millis   []float64
	failures []error
}

// openLoop starts one request at a random point of each interval, whether or not earlier ones have completed.
func openLoop(ctx context.Context, interval time.Duration, request func(n int) error) samples {
	var (
		result   samples
		mu       sync.Mutex
		inFlight sync.WaitGroup
	)
	intervalStart := time.Now()
	for n := 0; n == 0 || ctx.Err() == nil; n++ {
		inFlight.Go(func() {
			millis, err := timed(func() error { return request(n) })
			mu.Lock()
			defer mu.Unlock()
			result.millis = append(result.millis, millis)
			if err != nil {
				result.failures = append(result.failures, err)
			}
		})
		time.Sleep(time.Until(intervalStart) + time.Duration(rand.Int63n(int64(interval))))
		intervalStart = intervalStart.Add(interval)
	}
	inFlight.Wait()
	return result
}

func (s *samples) add(more samples) {
	s.millis = append(s.millis, more.millis...)
	s.failures = append(s.failures, more.failures...)
}

func (s samples) emit(name string) {
	emitPercentiles(name, s.millis)
	emit(name+"-errors", float64(len(s.failures)))
}

// emitPercentiles emits nothing for an empty sample.
func emitPercentiles(name string, millis []float64) {
	if count := len(millis); count > 0 {
		sorted := slices.Sorted(slices.Values(millis))
		emit(name+"-p50-ms", sorted[count/2])
		emit(name+"-p99-ms", sorted[count*99/100])
		emit(name+"-p999-ms", sorted[count*999/1000])
		emit(name+"-max-ms", sorted[count-1])
	}
}

func (s samples) err() error {
	if len(s.failures) == 0 {
		return nil
	}
	return fmt.Errorf("%d of %d requests failed, the first with: %w", len(s.failures), len(s.millis), s.failures[0])
}

// closedLoop keeps one numbered request in flight per worker while more is true, and returns how many succeeded.
// A worker stops at its first error.
func closedLoop(workers int, more func(n int) bool, request func(n int) error) (int64, error) {
	var (
		started, succeeded atomic.Int64
		running            sync.WaitGroup
	)
	errs := make([]error, workers)
	for worker := range workers {
		running.Go(func() {
			for {
				n := int(started.Add(1)) - 1
				if !more(n) {
					return
				}
				if errs[worker] = request(n); errs[worker] != nil {
					return
				}
				succeeded.Add(1)
			}
		})
	}
	running.Wait()
	return succeeded.Load(), cmp.Or(errs...)
}

// retry repeats the attempt until it succeeds, and returns its last error after waitTimeout.
func retry(pause time.Duration, attempt func() error) error {
	return retryFor(waitTimeout, pause, attempt)
}

func retryFor(timeout, pause time.Duration, attempt func() error) error {
	for start := time.Now(); ; time.Sleep(pause) {
		if err := attempt(); err == nil || time.Since(start) > timeout {
			return err
		}
	}
}

// timed returns the duration of the action in milliseconds.
func timed(action func() error) (float64, error) {
	start := time.Now()
	err := action()
	return inMillis(time.Since(start)), err
}

func inMillis(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// emitMean repeats the action and emits its mean duration.
func emitMean(name string, times int, action func() error) error {
	var total float64
	for range times {
		millis, err := timed(action)
		if err != nil {
			return err
		}
		total += millis
	}
	emit(name, total/float64(times))
	return nil
}
