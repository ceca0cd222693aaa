package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// rowLeaseSeconds outlasts the longest run of a group.
const rowLeaseSeconds = 3600

func (t *target) coordinationRows() ([]row, error) {
	const workers, accounts = 8, 500
	leases := make(chan clientv3.LeaseID, workers)
	for range workers {
		lease, err := t.client.Grant(t.ctx, rowLeaseSeconds)
		if err != nil {
			return nil, err
		}
		leases <- lease.ID
	}
	// Concurrent calls need different leases, or they would all hold the lock together.
	withLease := func(call func(clientv3.LeaseID) error) func(int) error {
		return func(int) error {
			lease := <-leases
			defer func() { leases <- lease }()
			return call(lease)
		}
	}
	renew := func(lease clientv3.LeaseID) error { return errorOf(t.client.KeepAliveOnce(t.ctx, lease)) }
	lock := func(lease clientv3.LeaseID) error {
		if err := t.fetch("/v3/lock/lock", fmt.Sprintf(`{"name":"%s","lease":%d}`, inBase64("/lock"), lease), 1); err != nil {
			return err
		}
		return t.fetch("/v3/lock/unlock", fmt.Sprintf(`{"key":"%s"}`, inBase64(fmt.Sprintf("/lock/%x", int64(lease)))), 1)
	}
	watch := func(n int) error {
		ctx, cancel := context.WithCancel(t.ctx)
		defer cancel()
		if response := <-t.client.Watch(ctx, fmt.Sprint("/watched/", n%workers), clientv3.WithCreatedNotify()); !response.Created {
			return cmp.Or(response.Err(), errors.New("the watch was not created"))
		}
		return nil
	}
	swap := func(int) error {
		left, right := fmt.Sprint("/left/", rand.Intn(accounts)), fmt.Sprint("/right/", rand.Intn(accounts))
		return errorOf(concurrency.NewSTM(t.client, func(stm concurrency.STM) error {
			leftValue, rightValue := stm.Get(left), stm.Get(right)
			stm.Put(left, rightValue)
			stm.Put(right, leftValue)
			return nil
		}, concurrency.WithAbortContext(t.ctx)))
	}
	return []row{
		{"renew-once", workers, withLease(renew)},
		{"json-lock", 4, withLease(lock)},
		{"watch-open-close", workers, watch},
		{"stm-transfer", workers, swap},
	}, nil
}

func (t *target) largeValueRows() ([]row, error) {
	keys, size := t.sizes.largeKeys, t.sizes.largeBytes
	emit("large-values-keys", float64(keys))
	emit("large-values-value-bytes", float64(size))
	key := func(n int) string { return fmt.Sprint("/large/", n%keys) }
	value := randomLetters(size)
	put := func(n int) error { return errorOf(t.client.Put(t.ctx, key(n), value)) }
	get := func(int) error {
		response, err := t.client.Get(t.ctx, key(rand.Intn(keys)))
		if err != nil {
			return err
		}
		if len(response.Kvs) != 1 {
			return requireCount("keys", len(response.Kvs), 1)
		}
		return requireCount("bytes", len(response.Kvs[0].Value), size)
	}
	return []row{{"large-get", 4, get}, {"large-put", 4, put}},
		errorOf(closedLoop(1, func(n int) bool { return n < keys }, put))
}

func (t *target) bulkRows() ([]row, error) {
	const gets = 100
	keys, size := t.sizes.bulkKeys, t.sizes.bulkBytes
	emit("bulk-keys", float64(keys))
	emit("bulk-value-bytes", float64(size))
	emit("bulk-leased-keys", float64(t.sizes.leasedKeys))
	pods := registry{client: t.client, pods: keys, podBytes: size}
	listKeys := func(int) error {
		response, err := t.client.Get(t.ctx, podPrefix, clientv3.WithPrefix(), clientv3.WithKeysOnly())
		if err != nil {
			return err
		}
		return pods.requireAll(len(response.Kvs))
	}
	snapshot := func(int) error {
		response, err := t.client.SnapshotWithVersion(t.ctx)
		if err != nil {
			return err
		}
		defer response.Snapshot.Close()
		return errorOf(io.Copy(io.Discard, response.Snapshot))
	}
	getMany := func(int) error {
		ops := make([]clientv3.Op, gets)
		for i := range ops {
			ops[i] = clientv3.OpGet(podKey(rand.Intn(keys)))
		}
		response, err := t.client.Txn(t.ctx).Then(ops...).Commit()
		if err != nil {
			return err
		}
		found := 0
		for _, result := range response.Responses {
			found += len(result.GetResponseRange().GetKvs())
		}
		return requireCount("keys", found, gets)
	}
	return []row{
		{"list-pages", 1, func(int) error { return pods.listPods() }},
		{"list-keys", 1, listKeys},
		{"hash", 1, func(int) error { return errorOf(t.client.HashKV(t.ctx, t.url, 0)) }},
		{"snapshot", 1, snapshot},
		{"txn-100-gets", 4, getMany},
		{"fill-and-revoke", 1, t.fillAndRevoke},
	}, t.putAll(keys, podKey, randomLetters(size))
}

// fillAndRevoke attaches keys to a lease, revokes it, and waits for the events.
func (t *target) fillAndRevoke(int) error {
	keys := t.sizes.leasedKeys
	lease, err := t.client.Grant(t.ctx, rowLeaseSeconds)
	if err != nil {
		return err
	}
	prefix := fmt.Sprintf("/leased/%x/", int64(lease.ID))
	if err := t.putAll(keys, func(n int) string { return fmt.Sprint(prefix, n) }, "up", clientv3.WithLease(lease.ID)); err != nil {
		return err
	}
	filled, err := t.client.Get(t.ctx, prefix)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(t.ctx)
	defer cancel()
	watch := t.client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(filled.Header.Revision+1))
	if _, err := t.client.Revoke(t.ctx, lease.ID); err != nil {
		return err
	}
	deletions := 0
	for _, event := range (<-watch).Events {
		if event.Type == mvccpb.DELETE {
			deletions++
		}
	}
	return requireCount("deletions", deletions, keys)
}
