package main

import (
	"context"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// retention compacts a store so that its history keeps a constant size. It assumes that each write replaces as many bytes.
type retention struct {
	client  *clientv3.Client
	timeout time.Duration

	// pause is held during a compaction, and by steps that need a fixed compact revision.
	pause     sync.Mutex
	compacted int64

	mu           sync.Mutex
	writes       []write // that replaced the history, oldest first
	bytes, limit int
}

type write struct {
	revision int64
	bytes    int
}

func (r *retention) record(revision int64, bytes int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.writes = append(r.writes, write{revision, bytes})
	r.bytes += bytes
}

// target forgets the writes beyond the limit, and returns the revision before the remaining ones.
func (r *retention) target() int64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	for r.bytes > r.limit && len(r.writes) > 1 {
		r.bytes -= r.writes[0].bytes
		r.writes = r.writes[1:]
	}
	return r.writes[0].revision - 1
}

// compact emits the time until one member has erased the history.
func (r *retention) compact(figure string) error {
	r.pause.Lock()
	defer r.pause.Unlock()
	revision := r.target()
	if revision <= r.compacted {
		return nil
	}
	r.compacted = revision
	ctx, cancel := context.WithTimeout(context.Background(), r.timeout)
	defer cancel()
	return emitMean(figure, 1, func() error { return errorOf(r.client.Compact(ctx, revision, clientv3.WithCompactPhysical())) })
}

// compactEvery runs until the context ends, and then emits the number of compactions and their failures.
func (r *retention) compactEvery(ctx context.Context, interval time.Duration) (failures int) {
	for attempts := 0; ; attempts++ {
		select {
		case <-ctx.Done():
			emit("compactions", float64(attempts))
			emit("compaction-errors", float64(failures))
			return failures
		case <-time.After(interval):
			if r.compact("compaction-ms") != nil {
				failures++
			}
		}
	}
}
