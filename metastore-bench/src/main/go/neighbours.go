package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// heavyWork is what one client does on its own connection to the leader, while another client's latency is measured.
type heavyWork func(ctx context.Context, heavy *clientv3.Client) error

// beside emits the duration of the work, and the light client's latency until three seconds after it.
func (r *round) beside(phase string, work heavyWork) error {
	leader, _, err := r.cluster.findLeader(r.client)
	if err != nil {
		return err
	}
	heavy, err := r.cluster.connect(leader)
	if err != nil {
		return err
	}
	defer heavy.Close()
	r.emitDuring(phase, func() {
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		defer time.AfterFunc(r.cluster.dataTimeout, cancel).Stop()
		err = emitMean(phase+"-ms", 1, func() error { return work(ctx, heavy) })
		time.Sleep(r.seconds(3))
	})
	return err
}

// emitDuring emits the light client's latency and failures during the action.
func (r *round) emitDuring(phase string, action func()) {
	updates, reads := r.during(2*r.interval, action)
	updates.emit(phase + "-update")
	reads.emit(phase + "-read")
	emit(phase+"-light-errors", float64(len(updates.failures)+len(reads.failures)))
}

// saturate keeps requests in flight for ten seconds. A server may shed some of them, which lowers the throughput.
func (r *round) saturate(phase string, inFlight int, op func(n int) clientv3.Op) error {
	return r.beside(phase, func(ctx context.Context, heavy *clientv3.Client) error {
		var shed atomic.Int64
		start := time.Now()
		more := func(n int) bool { return n == 0 || time.Since(start) < r.seconds(10) }
		sent, err := closedLoop(inFlight, more, func(n int) error {
			_, err := heavy.Do(ctx, op(n))
			if isOverload(err) {
				shed.Add(1)
				return nil
			}
			return err
		})
		emit(phase+"-per-s", float64(sent-shed.Load())/time.Since(start).Seconds())
		emit(phase+"-shed", float64(shed.Load()))
		return err
	})
}

// isOverload reports whether a server timed out or refused a valid request.
func isOverload(err error) bool {
	code := status.Code(err)
	var etcdError interface{ Code() codes.Code }
	if errors.As(err, &etcdError) {
		code = etcdError.Code()
	}
	return code == codes.Unavailable || code == codes.ResourceExhausted || code == codes.DeadlineExceeded
}

func (r *round) scans() error {
	smallest := clientv3.OpGet(podPrefix,
		clientv3.WithPrefix(), clientv3.WithLimit(1), clientv3.WithSort(clientv3.SortByValue, clientv3.SortAscend))
	return r.saturate("scans", 8, func(int) clientv3.Op { return smallest })
}

func (r *round) lists() error {
	return r.saturate("lists", 32, func(n int) clientv3.Op { return clientv3.OpGet(namespacePrefix(n), clientv3.WithPrefix()) })
}

func (r *round) writes() error {
	value := randomLetters(2000)
	return r.saturate("writes", r.count(1000), func(n int) clientv3.Op { return clientv3.OpPut(fmt.Sprintf("/bulk/%d", n), value) })
}

func (r *round) reconnect() error {
	return r.beside("reconnect", func(context.Context, *clientv3.Client) error {
		_, err := closedLoop(r.count(200), func(n int) bool { return n < r.count(600) }, func(n int) error {
			return r.cluster.awaitReads([]*member{r.cluster.members[n%r.size]})
		})
		return err
	})
}

func (r *round) snapshot() error {
	return r.beside("snapshot", func(ctx context.Context, heavy *clientv3.Client) error {
		response, err := heavy.SnapshotWithVersion(ctx)
		if err != nil {
			return err
		}
		defer response.Snapshot.Close()
		size, err := io.Copy(io.Discard, response.Snapshot)
		if err == nil && size < int64(r.pods)*int64(r.podBytes) {
			return fmt.Errorf("a snapshot of %d bytes cannot hold the objects", size)
		}
		return err
	})
}

func (r *round) revoke() error {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	lease, err := r.client.Grant(ctx, 3600)
	if err != nil {
		return err
	}
	return r.removal("revoke", "/events/", r.count(50_000), lease.ID, func(ctx context.Context, heavy *clientv3.Client) error {
		_, err := heavy.Revoke(ctx, lease.ID)
		return err
	})
}

func (r *round) deleteRange() error {
	const prefix = "/jobs/"
	return r.removal("delete", prefix, r.count(200_000), clientv3.NoLease, func(ctx context.Context, heavy *clientv3.Client) error {
		_, err := heavy.Delete(ctx, prefix, clientv3.WithPrefix())
		return err
	})
}

// removal fills the prefix with small keys, and measures the request that removes them. The request may time out and still
// take effect, so the work lasts until the prefix is empty.
func (r *round) removal(phase, prefix string, keys int, lease clientv3.LeaseID, remove heavyWork) error {
	const keysPerTxn = 100
	_, err := closedLoop(8, func(n int) bool { return n*keysPerTxn < keys }, func(n int) error {
		puts := make([]clientv3.Op, min(keysPerTxn, keys-n*keysPerTxn))
		for i := range puts {
			puts[i] = clientv3.OpPut(fmt.Sprintf("%s%08d", prefix, n*keysPerTxn+i), randomLetters(100), clientv3.WithLease(lease))
		}
		_, err := do(r.client, clientv3.OpTxn(nil, puts, nil))
		return err
	})
	if err != nil {
		return err
	}
	time.Sleep(r.seconds(3))
	return r.beside(phase, func(ctx context.Context, heavy *clientv3.Client) error {
		if err := remove(ctx, heavy); err != nil && !isOverload(err) {
			return err
		}
		return retry(50*time.Millisecond, func() error {
			response, err := do(heavy, clientv3.OpGet(prefix, clientv3.WithPrefix(), clientv3.WithCountOnly()))
			if err == nil && response.Get().Count > 0 {
				return fmt.Errorf("%d keys remain in %s", response.Get().Count, prefix)
			}
			return err
		})
	})
}
