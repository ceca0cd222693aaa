package main

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	lagWindows = 10
	lagKeys    = 10_000
)

type acknowledgement struct {
	revision int64
	at       time.Time
}

// measureLag writes to the source at a fixed rate, and times each revision's arrival at a watch on the standby.
func measureLag(t *testbed, o options) error {
	rate, duration := o.number("rate"), o.seconds("seconds")
	p, err := startSource(t, o)
	if err != nil {
		return err
	}
	if err := p.startStandby(); err != nil {
		return err
	}
	_, follower, err := p.standby.findLeader(p.sourceClient)
	if err != nil {
		return err
	}
	client, err := p.standby.connect(follower)
	if err != nil {
		return err
	}
	watch, err := watchRevisions(t, client)
	if err != nil {
		return err
	}

	before := sampleUsage(p.standby)
	window := duration / lagWindows
	var sampler sync.WaitGroup
	sampler.Go(func() { emitMemory(p.standby, before.at, window) })
	writes, err := putAtRate(p.sourceClient, rate, duration)
	if err != nil {
		return err
	}
	sampler.Wait()
	sampleUsage(p.standby).emitSince(before, "standby")
	if err := emitLag(writes, watch, before.at, window); err != nil {
		return err
	}
	return p.compareHashes(watch.first + int64(len(writes)) - 1)
}

// putAtRate returns the acknowledgements in the order of their arrival.
func putAtRate(client *clientv3.Client, rate int, duration time.Duration) (writes []acknowledgement, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), duration)
	defer cancel()
	var mu sync.Mutex
	puts := openLoop(ctx, time.Second/time.Duration(rate), func(n int) error {
		response, err := do(client, clientv3.OpPut(fmt.Sprintf("/load/%05d", n%lagKeys), randomLetters(heartbeatBytes)))
		if err != nil {
			cancel()
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		writes = append(writes, acknowledgement{response.Put().Header.Revision, time.Now()})
		return nil
	})
	puts.emit("put")
	return writes, puts.err()
}

func windowName(index int) string { return fmt.Sprintf("window-%d", index+1) }

// emitMemory samples the cluster until the last window ends, and emits the peak of each window and of all.
func emitMemory(c *cluster, start time.Time, window time.Duration) {
	var overall float64
	for i := range lagWindows {
		peak := anonymousMiB(c)
		for time.Since(start) < time.Duration(i+1)*window {
			time.Sleep(100 * time.Millisecond)
			peak = max(peak, anonymousMiB(c))
		}
		emit(windowName(i)+"-anon-mib", peak)
		overall = max(overall, peak)
	}
	emit("all-anon-mib", overall)
}

func emitLag(writes []acknowledgement, watch *arrivals, start time.Time, window time.Duration) error {
	// The extra window holds the writes that the source acknowledged after the load had ended.
	lags := make([][]float64, lagWindows+1)
	for _, write := range writes {
		arrived, err := watch.await(write.revision)
		if err != nil {
			return err
		}
		i := min(lagWindows, int(write.at.Sub(start)/window))
		lags[i] = append(lags[i], inMillis(max(0, arrived.Sub(write.at))))
	}
	for i := range lagWindows {
		emit(windowName(i)+"-writes-per-s", float64(len(lags[i]))/window.Seconds())
		emitPercentiles(windowName(i)+"-lag", lags[i])
	}
	emit("all-writes-per-s", float64(len(writes))/writes[len(writes)-1].at.Sub(start).Seconds())
	emitPercentiles("all-lag", slices.Concat(lags...))
	return nil
}
