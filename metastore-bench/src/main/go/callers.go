package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/status"
)

const (
	callersPerGroup = 8
	callPause       = 10 * time.Millisecond
	callerLeaseTTL  = 60
)

// caller is a writer, a reader and a renewer on one client. It uses the gRPC stubs, because clientv3 retries.
type caller struct {
	kv      pb.KVClient
	leases  pb.LeaseClient
	key     string
	leaseID int64
	log     *callLog
	// acknowledged has one element per put. The index is the put's value.
	acknowledged []bool
}

func newCaller(client *clientv3.Client, key string, log *callLog) (*caller, error) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	lease, err := client.Grant(ctx, callerLeaseTTL)
	if err != nil {
		return nil, err
	}
	connection := client.ActiveConnection()
	return &caller{kv: pb.NewKVClient(connection), leases: pb.NewLeaseClient(connection),
		key: key, leaseID: int64(lease.ID), log: log}, nil
}

func (c *caller) write(ctx context.Context) error {
	_, err := c.kv.Put(ctx, &pb.PutRequest{Key: []byte(c.key), Value: []byte(strconv.Itoa(len(c.acknowledged)))})
	c.acknowledged = append(c.acknowledged, err == nil)
	return err
}

func (c *caller) read(ctx context.Context) error {
	_, err := c.kv.Range(ctx, &pb.RangeRequest{Key: []byte(c.key)})
	return err
}

func (c *caller) renew(ctx context.Context) error {
	stream, err := c.leases.LeaseKeepAlive(ctx)
	if err != nil {
		return err
	}
	// After io.EOF, Recv returns the stream's error.
	if err := stream.Send(&pb.LeaseKeepAliveRequest{ID: c.leaseID}); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	response, err := stream.Recv()
	if err != nil {
		return err
	}
	if response.TTL <= 0 {
		return errors.New("the lease has expired")
	}
	// The server completes the call, so that it does not count as canceled. The renewal has succeeded in any case.
	if stream.CloseSend() == nil {
		_, _ = stream.Recv()
	}
	return nil
}

// callDuring repeats each call of each caller until the action returns, and then waits for those in flight.
func callDuring(callers []*caller, action func() error) error {
	running, stop := context.WithCancel(context.Background())
	var loops sync.WaitGroup
	defer loops.Wait()
	defer stop()
	for _, c := range callers {
		for kind, call := range map[string]func(context.Context) error{"write": c.write, "read": c.read, "renewal": c.renew} {
			loops.Go(func() {
				for ; running.Err() == nil; time.Sleep(callPause) {
					ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
					millis, err := timed(func() error { return call(ctx) })
					cancel()
					c.log.add(kind, millis, err)
				}
			})
		}
	}
	return action()
}

// verifyPuts reads the prefix's history after a revision. It must hold every acknowledged put, and no put twice.
func verifyPuts(client *clientv3.Client, prefix string, after int64, callers []*caller) error {
	endMarker := prefix + "end"
	if _, err := do(client, clientv3.OpPut(endMarker, "")); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	type put struct{ key, value string }
	applied := map[put]bool{}
	for response := range client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(after+1)) {
		if err := response.Err(); err != nil {
			return err
		}
		for _, event := range response.Events {
			p := put{string(event.Kv.Key), string(event.Kv.Value)}
			if applied[p] {
				return fmt.Errorf("put %s of %s was applied twice", p.value, p.key)
			}
			applied[p] = true
		}
		if applied[put{key: endMarker}] {
			break
		}
	}
	if !applied[put{key: endMarker}] {
		return errors.New("a watch did not receive the last write")
	}
	for _, c := range callers {
		for n, acknowledged := range c.acknowledged {
			if acknowledged && !applied[put{c.key, strconv.Itoa(n)}] {
				return fmt.Errorf("put %d of %s was acknowledged and lost", n, c.key)
			}
		}
	}
	return nil
}

// callLog holds the outcome of one group's calls during one leader change.
type callLog struct {
	mu            sync.Mutex
	calls         int
	slowestMillis float64
	failures      map[string]int // by kind of call and gRPC code
}

func newCallLog() *callLog { return &callLog{failures: map[string]int{}} }

func (l *callLog) add(kind string, millis float64, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.calls++
	l.slowestMillis = max(l.slowestMillis, millis)
	if err != nil {
		l.failures[kind+"-"+strings.ToLower(status.Code(err).String())]++
	}
}

// emitCalls emits the totals of all changes, and the median and maximum of each change's slowest call.
func emitCalls(name string, logs []*callLog) {
	var calls, failed int
	var slowest []float64
	failures := map[string]int{}
	for _, log := range logs {
		calls += log.calls
		slowest = append(slowest, log.slowestMillis)
		for cause, count := range log.failures {
			failures[cause] += count
			failed += count
		}
	}
	for _, cause := range slices.Sorted(maps.Keys(failures)) {
		emit(name+"-"+cause+"-errors", float64(failures[cause]))
	}
	slices.Sort(slowest)
	emit(name+"-calls", float64(calls))
	emit(name+"-errors", float64(failed))
	emit(name+"-slowest-ms", slowest[len(slowest)/2])
	emit(name+"-max-ms", slowest[len(slowest)-1])
}
