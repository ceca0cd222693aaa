package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const peakSeconds = 10

// round runs phases on one cluster. README.md describes them.
type round struct {
	registry
	cluster       *cluster
	served        servedLoad
	interval      time.Duration // between steady updates, and between steady reads
	steadySeconds int
	divisor       int
	size          int // of the cluster
	changes       int // of the leader, in each phase that measures them
}

// servedLoad accumulates consecutive phases of the steady load.
type servedLoad struct {
	since          usage
	updates, reads samples
}

func runRound(t *testbed, o options) error {
	r := &round{
		interval: time.Second / time.Duration(o.number("rate")), steadySeconds: o.number("seconds"), divisor: 1,
		size: o.number("members"), changes: o.number("leader-changes"),
	}
	if o.isSet("short") {
		r.divisor = 10
	}
	r.pods, r.podBytes = r.count(o.number("objects")), o.number("size")
	command, names := o.server, selectPhases(o.names("phases"))
	bytes := int64(o.number("objects")) * int64(r.podBytes)
	if slices.Contains(names, "fill") || slices.Contains(names, "first-minute") {
		command = withQuota(command, bytes)
	}
	c, err := newCluster(t, "m", r.size, command)
	if err != nil {
		return err
	}
	c.dataTimeout = dataTimeout(bytes)
	if err := emitMean("bootstrap-ms", 1, func() error { return c.start(c.members...) }); err != nil {
		return err
	}
	client, err := c.connect(c.members...)
	if err != nil {
		return err
	}
	defer client.Close()
	r.cluster, r.client = c, client
	phases := map[string]func() error{
		"pause": r.pause, "idle": r.idle, "first-calls": r.firstCalls, "first-minute": r.firstMinute, "load": r.load,
		"steady": r.steady, "age": r.age, "warm": r.warm, "list": r.list,
		"connect": r.connect, "peak": r.peak, "restart": r.restart, "failover": r.failover,
		"scans": r.scans, "lists": r.lists, "writes": r.writes, "reconnect": r.reconnect,
		"snapshot": r.snapshot, "revoke": r.revoke, "delete": r.deleteRange, "overload": r.overload,
		"fill": r.fill, "churn": r.churn, "footprint": r.footprint, "walk": r.walk, "keys": r.keys, "hash": r.hash,
		"small-compaction": r.smallCompaction, "hash-amid-compactions": r.hashAmidCompactions,
		"reboot": r.reboot, "replace": r.replace, "soak": r.soak, "crowded": r.crowded, "slow-disk": r.slowDisk,
	}
	for _, change := range r.leaderChanges() {
		phases[change.name] = func() error { return r.repeatChange(change) }
	}
	for _, name := range names {
		if err := phases[name](); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

func (r *round) count(full int) int { return max(1, full/r.divisor) }

func (r *round) seconds(full int) time.Duration {
	return time.Duration(full) * time.Second / time.Duration(r.divisor)
}

// during sends one update and one read per interval until the action returns.
func (r *round) during(interval time.Duration, action func()) (updates, reads samples) {
	ctx, stop := context.WithCancel(context.Background())
	var loops sync.WaitGroup
	loops.Go(func() { updates = openLoop(ctx, interval, r.update) })
	loops.Go(func() { reads = openLoop(ctx, interval, r.read) })
	action()
	stop()
	loops.Wait()
	return updates, reads
}

func (r *round) pause() error {
	time.Sleep(r.seconds(6))
	return nil
}

func (r *round) idle() error {
	time.Sleep(r.seconds(5))
	before := sampleUsage(r.cluster)
	time.Sleep(r.seconds(10))
	sampleUsage(r.cluster).emitSince(before, "idle")
	return nil
}

// firstCalls lets eight clients write and read for one second.
func (r *round) firstCalls() error {
	start := time.Now()
	pairs, err := closedLoop(8, func(int) bool { return time.Since(start) < time.Second }, func(n int) error {
		key := fmt.Sprintf("/first/%d", n%10)
		if _, err := do(r.client, clientv3.OpPut(key, "v")); err != nil {
			return err
		}
		return errorOf(do(r.client, clientv3.OpGet(key)))
	})
	if err == nil {
		emit("first-calls-per-s", float64(2*pairs)/time.Since(start).Seconds())
	}
	return err
}

// firstMinute saturates a new cluster. Its figures include all compilation of a JVM, and a later peak finds it warm.
func (r *round) firstMinute() error {
	before := sampleUsage(r.cluster)
	updates, err := r.updateAtPeak(60)
	if err == nil {
		emit("first-minute-updates", updates)
		r.emitCPUPerUpdate("first-minute", before, updates)
	}
	return err
}

func (r *round) load() error {
	return emitMean("load-ms", 1, func() error {
		_, err := closedLoop(16, func(n int) bool { return n < r.pods }, r.create)
		return err
	})
}

func (r *round) steady() error { return r.serve("steady", "", r.steadySeconds) }

// age continues the steady phase, and its figures include that phase. A JVM compiles its hot code meanwhile.
func (r *round) age() error { return r.serve("age", "age-", max(0, ageSeconds-r.steadySeconds)) }

func (r *round) warm() error {
	r.served = servedLoad{}
	return r.serve("warm", "warm-", r.steadySeconds)
}

// serve runs the steady load with a watch on each member, adds it to r.served, and emits the total.
func (r *round) serve(phase, latencyPrefix string, seconds int) error {
	return r.cluster.whileWatching(r.cluster.members, r.client, func() error {
		if r.served.since.at.IsZero() {
			r.served.since = sampleUsage(r.cluster)
		}
		updates, reads := r.during(r.interval, func() { time.Sleep(r.seconds(seconds)) })
		sampleUsage(r.cluster).emitSince(r.served.since, phase)
		r.served.updates.add(updates)
		r.served.reads.add(reads)
		r.served.updates.emit(latencyPrefix + "update")
		r.served.reads.emit(latencyPrefix + "read")
		return errors.Join(updates.err(), reads.err())
	})
}

func (r *round) list() error {
	if err := emitMean("first-list-ms", 1, r.listPods); err != nil {
		return err
	}
	return emitMean("next-lists-ms", 5, r.listPods)
}

func (r *round) connect() error {
	return emitMean("connect-ms", r.count(100), func() error { return r.cluster.probe(r.cluster.members[0]) })
}

func (r *round) peak() error {
	threads, before := sampleThreads(r.cluster), sampleUsage(r.cluster)
	updates, err := r.updateAtPeak(peakSeconds)
	if err == nil {
		emit("peak-updates-per-s", updates/time.Since(before.at).Seconds())
		r.emitCPUPerUpdate("peak", before, updates)
		sampleThreads(r.cluster).emitBusiest(threads, "peak", updates)
	}
	return err
}

func (r *round) peakRate() (float64, error) {
	start := time.Now()
	updates, err := r.updateAtPeak(peakSeconds)
	return updates / time.Since(start).Seconds(), err
}

// updateAtPeak keeps 200 updates in flight, and returns how many succeeded.
func (r *round) updateAtPeak(seconds int) (float64, error) {
	start := time.Now()
	updates, err := closedLoop(200, func(n int) bool { return n == 0 || time.Since(start) < r.seconds(seconds) }, r.update)
	return float64(updates), err
}

// emitCPUPerUpdate emits the sum over all members.
func (r *round) emitCPUPerUpdate(phase string, before usage, updates float64) {
	emit(phase+"-cpu-per-update-us", (sampleUsage(r.cluster).cpuMillis-before.cpuMillis)*float64(r.size)*1000/updates)
}

// restart counts failed updates and tolerates them: the client cannot retry a write that a stopping member has received.
func (r *round) restart() error {
	ctx, stopUpdates := context.WithCancel(context.Background())
	defer stopUpdates()
	updates := make(chan samples, 1)
	go func() { updates <- openLoop(ctx, r.interval, r.update) }()
	var total float64
	for _, m := range r.cluster.members {
		time.Sleep(r.seconds(2))
		millis, err := timed(func() error {
			if err := m.process.stop(syscall.SIGTERM); err != nil {
				return err
			}
			return r.cluster.start(m)
		})
		if err != nil {
			return err
		}
		total += millis
	}
	emit("restart-ms", total/float64(r.size))
	time.Sleep(r.seconds(3))
	stopUpdates()
	(<-updates).emit("restart-update")
	return nil
}

func (r *round) failover() error {
	outages := make([]float64, r.count(3))
	for i := range outages {
		leader, follower, err := r.cluster.findLeader(r.client)
		if err != nil {
			return err
		}
		if outages[i], err = r.measureOutage(leader, follower); err != nil {
			return err
		}
		if err := r.cluster.start(leader); err != nil {
			return err
		}
		time.Sleep(r.seconds(3))
	}
	slices.Sort(outages)
	emit("failover-ms", outages[len(outages)/2])
	return nil
}

// measureOutage returns the milliseconds from killing the leader until the follower acknowledges a write.
func (r *round) measureOutage(leader, follower *member) (float64, error) {
	client, err := r.cluster.connect(follower)
	if err != nil {
		return 0, err
	}
	defer client.Close()
	put := clientv3.OpPut("probe", "")
	if _, err := do(client, put); err != nil {
		return 0, err
	}
	return timed(func() error {
		killed := time.Now()
		if err := leader.process.stop(syscall.SIGKILL); err != nil {
			return err
		}
		return retry(10*time.Millisecond, func() error {
			// A write that was forwarded to the dead leader hangs, so attempts are short at first.
			// Later ones are longer, so that a machine with slow writes still completes the phase.
			timeout := 100 * time.Millisecond
			if time.Since(killed) > 30*time.Second {
				timeout = requestTimeout
			}
			ctx, cancel := context.WithTimeout(context.Background(), timeout)
			defer cancel()
			_, err := client.Do(ctx, put)
			return err
		})
	})
}
