package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	backlogValueBytes = 1000
	backlogWriters    = 200
)

var verifiedRevision = regexp.MustCompile(`(?m)^metastore_standby_verified_revision (\S+)$`)

// impact observes the source's clients, of which each member has one.
type impact struct {
	*pair
	clients  []*clientv3.Client
	interval time.Duration
}

// measureImpact compares the source's write latency under a standby with that under a plain snapshot download.
func measureImpact(t *testbed, o options) error {
	rate, backlog, baseline := o.number("rate"), o.number("backlog"), o.seconds("seconds")
	p, err := startSource(t, o)
	if err != nil {
		return err
	}
	b := &impact{pair: p, interval: time.Second / time.Duration(rate)}
	for _, m := range p.source.members {
		client, err := p.source.connect(m)
		if err != nil {
			return err
		}
		b.clients = append(b.clients, client)
	}
	var resumedAfter int64
	for _, step := range []func() error{
		b.phase("idle", func() error { time.Sleep(baseline); return nil }),
		b.phase("snapshot", func() error { return b.saveSnapshots(baseline) }),
		b.phase("seed", b.catchUp),
		b.phase("verify", func() error { return b.awaitVerified(1) }),
		func() (err error) { resumedAfter, err = b.stayAway(backlog); return err },
		b.phase("resume", b.catchUp),
		b.phase("reverify", func() error { return b.awaitVerified(resumedAfter) }),
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return p.compareHashes(resumedAfter)
}

// phase returns a step that runs the action under load, and fails if the source loses a lease or fails a write.
func (b *impact) phase(name string, action func() error) func() error {
	return func() error {
		ctx, cancel := context.WithCancel(context.Background())
		defer cancel()
		leases, err := keepLeases(ctx, b.clients)
		if err != nil {
			return err
		}
		load, stopLoad := context.WithCancel(ctx)
		finished := make(chan samples)
		go func() { finished <- openLoop(load, b.interval, b.put) }()
		err = emitMean(name+"-ms", 1, action)
		stopLoad()
		puts := <-finished
		puts.emit(name + "-put")
		for _, lease := range leases {
			if _, lost := do(b.sourceClient, clientv3.OpPut("/holder", "", clientv3.WithLease(lease))); lost != nil {
				err = errors.Join(err, fmt.Errorf("lease %x: %w", lease, lost))
			}
		}
		if err = errors.Join(err, puts.err()); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		return nil
	}
}

func (b *impact) put(n int) error {
	_, err := do(b.clients[n%len(b.clients)], clientv3.OpPut(fmt.Sprintf("/load/%05d", n%lagKeys), randomLetters(heartbeatBytes)))
	return err
}

// saveSnapshots repeats the download, so that its percentiles have enough samples.
func (b *impact) saveSnapshots(duration time.Duration) (err error) {
	for start := time.Now(); err == nil && time.Since(start) < duration; {
		err = b.saveSnapshot()
	}
	return err
}

// saveSnapshot does the same as "etcdctl snapshot save", on the member that the standby tries first.
func (b *impact) saveSnapshot() error {
	ctx, cancel := context.WithTimeout(context.Background(), b.dataTimeout)
	defer cancel()
	client, err := b.source.connect(b.source.members[0])
	if err != nil {
		return err
	}
	defer client.Close()
	response, err := client.SnapshotWithVersion(ctx)
	if err != nil {
		return err
	}
	defer response.Snapshot.Close()
	file, err := os.Create(b.path("snapshot.db"))
	if err != nil {
		return err
	}
	_, err = io.Copy(file, response.Snapshot)
	return errors.Join(err, file.Sync(), file.Close(), os.Remove(file.Name()))
}

// catchUp starts the standby, which serves a linearizable read only once it has the source's revision.
func (b *impact) catchUp() error {
	if err := b.standby.launchMembers(b.standby.members); err != nil {
		return err
	}
	return retryFor(b.dataTimeout, time.Second/2, func() error { return b.standby.probe(b.standby.members[0]) })
}

// awaitVerified polls the metrics, because starting the status command would take CPU from the source.
func (b *impact) awaitVerified(revision int64) error {
	return retryFor(b.dataTimeout, time.Second/2, func() error {
		metrics, err := b.request(http.MethodGet, b.standby.members[0].clientURL()+"/metrics", nil)
		if match := verifiedRevision.FindSubmatch(metrics); match != nil {
			if verified, _ := strconv.ParseFloat(string(match[1]), 64); int64(verified) >= revision {
				return nil
			}
		}
		return errors.Join(err, fmt.Errorf("the standby has not verified revision %d", revision))
	})
}

// stayAway stops the standby, writes the backlog, and returns the source's revision.
func (b *impact) stayAway(backlog int) (int64, error) {
	for _, m := range b.standby.members {
		if err := m.process.stop(syscall.SIGTERM); err != nil {
			return 0, err
		}
	}
	if _, err := closedLoop(backlogWriters, func(n int) bool { return n < backlog }, func(n int) error {
		_, err := do(b.sourceClient, clientv3.OpPut(fmt.Sprintf("/backlog/%05d", n%lagKeys), randomLetters(backlogValueBytes)))
		return err
	}); err != nil {
		return 0, err
	}
	response, err := do(b.sourceClient, clientv3.OpGet("ready"))
	if err != nil {
		return 0, err
	}
	return response.Get().Header.Revision, b.source.awaitReads(b.source.members)
}
