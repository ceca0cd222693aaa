package main

import (
	"context"
	"slices"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	overloadDeadline = time.Second
	overloadLeases   = 10
	keptLeaseSeconds = 5
)

// overload offers twice the peak rate of updates, each with a deadline, while another client keeps leases alive.
func (r *round) overload() error {
	peak, err := r.peakRate()
	if err != nil {
		return err
	}
	emit("overload-peak-per-s", peak)
	holder, err := r.cluster.connect(r.cluster.members...)
	if err != nil {
		return err
	}
	defer holder.Close()
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	first, err := holder.Get(ctx, "term")
	if err != nil {
		return err
	}
	leases, err := keepLeases(ctx, slices.Repeat([]*clientv3.Client{holder}, overloadLeases))
	if err != nil {
		return err
	}

	offered, goodput := r.offer(2 * peak)
	emit("overload-offered-percent", 100*offered/peak)
	emit("overload-goodput-per-s", goodput)
	emit("overload-goodput-percent", 100*goodput/peak)

	time.Sleep(r.seconds(5))
	updates, reads := r.during(r.interval, func() { time.Sleep(r.seconds(5)) })
	updates.emit("overload-after-update")
	reads.emit("overload-after-read")
	emit("overload-after-errors", float64(len(updates.failures)+len(reads.failures)))

	lost := 0
	for _, id := range leases {
		lease, err := holder.TimeToLive(ctx, id)
		if err != nil {
			return err
		}
		if lease.TTL < 0 {
			lost++
		}
	}
	emit("overload-leases-lost", float64(lost))
	last, err := holder.Get(ctx, "term")
	if err == nil {
		emit("overload-elections", float64(last.Header.RaftTerm-first.Header.RaftTerm))
	}
	return err
}

// offer returns the updates per second that were sent, and that succeeded within their deadline.
func (r *round) offer(perSecond float64) (offered, goodput float64) {
	duration := r.seconds(15)
	sending, stop := context.WithTimeout(context.Background(), duration)
	defer stop()
	start := time.Now()
	result := openLoop(sending, time.Duration(float64(time.Second)/perSecond), func(n int) error {
		ctx, cancel := context.WithTimeout(context.Background(), overloadDeadline)
		defer cancel()
		_, err := r.client.Do(ctx, r.updateOp(n))
		return err
	})
	sent := len(result.millis)
	return float64(sent) / duration.Seconds(), float64(sent-len(result.failures)) / time.Since(start).Seconds()
}

// keepLeases grants a lease through each client, and renews it until the context is done.
func keepLeases(ctx context.Context, clients []*clientv3.Client) (ids []clientv3.LeaseID, err error) {
	granting, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for _, client := range clients {
		lease, err := client.Grant(granting, keptLeaseSeconds)
		if err != nil {
			return nil, err
		}
		// The client drops the responses that nobody reads, and keeps renewing.
		if _, err := client.KeepAlive(ctx, lease.ID); err != nil {
			return nil, err
		}
		ids = append(ids, lease.ID)
	}
	return ids, nil
}
