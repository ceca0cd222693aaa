package main

import (
	"context"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	overloadDeadline     = time.Second
	overloadLeases       = 10
	overloadLeaseSeconds = 5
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
	leases, err := keepLeases(ctx, holder)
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

// keepLeases grants leases and renews them until the context is done.
func keepLeases(ctx context.Context, client *clientv3.Client) (ids []clientv3.LeaseID, err error) {
	for range overloadLeases {
		lease, err := client.Grant(ctx, overloadLeaseSeconds)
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
