package main

import (
	"errors"
	"fmt"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// arrivals records when one watch of all keys receives each revision.
type arrivals struct {
	first int64

	mu    sync.Mutex
	times []time.Time
}

// watchRevisions starts after the current revision. The run fails if the watch ends, skips a revision or repeats one.
func watchRevisions(t *testbed, client *clientv3.Client) (*arrivals, error) {
	current, err := do(client, clientv3.OpGet("revision"))
	if err != nil {
		return nil, err
	}
	a := &arrivals{first: current.Get().Header.Revision + 1}
	watch := client.Watch(client.Ctx(), "", clientv3.WithPrefix(), clientv3.WithRev(a.first))
	go func() { t.fail(fmt.Errorf("the Go client's watch: %w", a.record(watch))) }()
	return a, nil
}

func (a *arrivals) record(watch clientv3.WatchChan) error {
	last := a.first - 1
	for response := range watch {
		if err := response.Err(); err != nil {
			return err
		}
		for i, event := range response.Events {
			revision := event.Kv.ModRevision
			if i > 0 && revision == last {
				continue // a further event of the same transaction
			}
			if revision != last+1 {
				return fmt.Errorf("received revision %d after %d", revision, last)
			}
			last = revision
			a.mu.Lock()
			a.times = append(a.times, time.Now())
			a.mu.Unlock()
		}
	}
	return errors.New("closed")
}

// await returns the time at which the revision arrived.
func (a *arrivals) await(revision int64) (at time.Time, err error) {
	err = retry(20*time.Millisecond, func() error {
		a.mu.Lock()
		defer a.mu.Unlock()
		if revision < a.first || revision >= a.first+int64(len(a.times)) {
			return fmt.Errorf("the Go client's watch has received %d revisions from %d on, but not %d", len(a.times), a.first, revision)
		}
		at = a.times[revision-a.first]
		return nil
	})
	return at, err
}
