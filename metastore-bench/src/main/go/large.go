package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	bulkWriters  = 8
	bulkTxnBytes = 200_000
	bulkTxnPuts  = 100
	// scatterPrime exceeds every object count, so multiplying by it permutes the objects.
	scatterPrime = 2_654_435_761
	walkPageSize = 5000
)

// bulkWrite puts the numbered objects in transactions of the given size. It repeats a transaction that the server shed or
// timed out, and returns the number of these failures.
func bulkWrite(
	client *clientv3.Client, objects, perTxn int, object func(n int) (key, value string), written func(revision int64, bytes int),
) (int64, error) {
	var failures atomic.Int64
	_, err := closedLoop(bulkWriters, func(txn int) bool { return txn*perTxn < objects }, func(txn int) error {
		puts, bytes := make([]clientv3.Op, min(perTxn, objects-txn*perTxn)), 0
		for i := range puts {
			key, value := object(txn*perTxn + i)
			puts[i], bytes = clientv3.OpPut(key, value), bytes+len(key)+len(value)
		}
		return retry(time.Second, func() error {
			response, err := do(client, clientv3.OpTxn(nil, puts, nil))
			if err != nil {
				failures.Add(1)
				return err
			}
			written(response.Txn().Header.Revision, bytes)
			return nil
		})
	})
	return failures.Load(), err
}

func scattered(n, count int) int { return n * scatterPrime % count }

// halfRandom returns a value that compresses to about half.
func halfRandom(length int) string {
	const field = `"f:conditions":{".":{},"f:type":{}},`
	value := make([]byte, length)
	for at := length / 2; at < length; {
		at += copy(value[at:], field)
	}
	rand.Read(value[:length/2])
	return string(value)
}

// fill runs beside a light client that tolerates objects which do not exist yet.
func (r *round) fill() error {
	filling := *r
	filling.incomplete = true
	return filling.rewrite("fill", r.pods)
}

func (r *round) churn() error { return r.rewrite("churn", max(1, r.pods/4)) }

func (r *round) rewrite(phase string, objects int) error {
	before := meanProcField(r.cluster, "io", "\nwrite_bytes:")
	err := r.beside(phase, func(_ context.Context, heavy *clientv3.Client) error {
		failures, err := bulkWrite(heavy, objects, min(bulkTxnPuts, max(1, bulkTxnBytes/r.podBytes)),
			func(n int) (string, string) { return podKey(scattered(n, r.pods)), halfRandom(r.podBytes) },
			func(int64, int) {})
		emit(phase+"-errors", float64(failures))
		return err
	})
	emit(phase+"-write-amplification", (meanProcField(r.cluster, "io", "\nwrite_bytes:")-before)/float64(objects*r.podBytes))
	return err
}

func (r *round) footprint() error {
	emitFootprint(r.cluster, "footprint")
	return nil
}

// walk lists all objects at one revision, as an API server does to fill its cache.
func (r *round) walk() error {
	return r.beside("walk", func(ctx context.Context, heavy *clientv3.Client) error {
		from, end, listed, revision := podPrefix, clientv3.GetPrefixRangeEnd(podPrefix), 0, int64(0)
		for {
			page, err := heavy.Get(ctx, from, clientv3.WithRange(end), clientv3.WithLimit(walkPageSize), clientv3.WithRev(revision))
			if err != nil {
				return err
			}
			if revision == 0 {
				revision = page.Header.Revision
			}
			if listed += len(page.Kvs); !page.More || len(page.Kvs) == 0 {
				return r.requireAll(listed)
			}
			from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
		}
	})
}

// keys lists all keys in one response, as an API server does to estimate the size of its objects.
func (r *round) keys() error {
	return r.beside("keys", func(ctx context.Context, heavy *clientv3.Client) error {
		response, err := heavy.Get(ctx, podPrefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
		if err != nil {
			return err
		}
		return r.requireAll(len(response.Kvs))
	})
}

func (r registry) requireAll(listed int) error {
	if listed != r.pods {
		return fmt.Errorf("listed %d pods instead of %d", listed, r.pods)
	}
	return nil
}

func (r *round) hash() error {
	return r.beside("hash", func(ctx context.Context, heavy *clientv3.Client) error {
		return errorOf(heavy.HashKV(ctx, heavy.Endpoints()[0], 0))
	})
}

// compactTen writes ten revisions, and compacts up to the last.
func (r *round) compactTen(options ...clientv3.CompactOption) error {
	ctx, cancel := context.WithTimeout(context.Background(), r.cluster.dataTimeout)
	defer cancel()
	var revision int64
	for range 10 {
		response, err := r.client.Put(ctx, "tick", "")
		if err != nil {
			return err
		}
		revision = response.Header.Revision
	}
	return errorOf(r.client.Compact(ctx, revision, options...))
}

// smallCompaction measures a compaction of ten revisions. The bytes read omit mapped files, such as etcd's database.
func (r *round) smallCompaction() error {
	if err := r.compactTen(clientv3.WithCompactPhysical()); err != nil {
		return err
	}
	time.Sleep(r.seconds(5))
	before := meanProcField(r.cluster, "io", "rchar:")
	err := emitMean("small-compaction-ms", 1, func() error { return r.compactTen(clientv3.WithCompactPhysical()) })
	emit("small-compaction-read-mib", (meanProcField(r.cluster, "io", "rchar:")-before)/(1<<20))
	return err
}

// hashAmidCompactions compacts twice per duration of a hash, and counts whether a hash finishes and a backup starts.
func (r *round) hashAmidCompactions() error {
	m := r.cluster.members[0]
	client, err := r.cluster.connect(m)
	if err != nil {
		return err
	}
	defer client.Close()
	within := func(timeout time.Duration, call func(context.Context) error) error {
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		return call(ctx)
	}
	hash := func(ctx context.Context) error { return errorOf(client.HashKV(ctx, m.clientURL(), 0)) }
	backup := func(ctx context.Context) error { return errorOf(client.SnapshotWithVersion(ctx)) }
	start := time.Now()
	if err := within(r.cluster.dataTimeout, hash); err != nil {
		return err
	}
	alone := time.Since(start)

	var (
		done       atomic.Bool
		compacting sync.WaitGroup
	)
	compacting.Go(func() {
		for err == nil && !done.Load() {
			time.Sleep(alone / 2)
			err = r.compactTen()
		}
	})
	failures := 0
	for _, call := range []func(context.Context) error{hash, backup} {
		if within(10*alone+requestTimeout, call) != nil {
			failures++
		}
	}
	done.Store(true)
	compacting.Wait()
	emit("hash-amid-compactions-errors", float64(failures))
	return err
}

func (r *round) reboot() error {
	return r.whileAbsent("reboot", func(m *member, _ *clientv3.Client) error { return r.cluster.reboot(m) })
}

func (r *round) replace() error { return r.whileAbsent("replace", r.cluster.replace) }

// whileAbsent runs the action on a follower, while the light client calls the other members.
func (r *round) whileAbsent(phase string, action func(follower *member, others *clientv3.Client) error) error {
	leader, follower, err := r.cluster.findLeader(r.client)
	if err != nil {
		return err
	}
	if follower == leader {
		return errors.New("the cluster has no follower")
	}
	light := *r
	if light.client, err = r.cluster.connect(r.cluster.without(follower)...); err != nil {
		return err
	}
	defer light.client.Close()
	light.emitDuring(phase, func() { err = action(follower, light.client) })
	return err
}
