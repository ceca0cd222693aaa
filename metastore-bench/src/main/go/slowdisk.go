package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"
)

const slowFsync = 200 * time.Millisecond

// slowDisk delays every fsync of the leader. It sends the steady load through a follower, and then through the leader.
func (r *round) slowDisk() error {
	former, slow, err := r.cluster.findLeader(r.client)
	if err != nil {
		return err
	}
	// A user without privileges cannot attach to a running member, so a follower restarts under strace and becomes the leader.
	trace := r.cluster.path("fsyncs.trace")
	if err := r.cluster.restartUnder(slow, delayingFsyncs(trace)); err != nil {
		return err
	}
	if err := r.transferLeadership(former, slow); err != nil {
		return err
	}
	before, err := r.term()
	if err != nil {
		return err
	}
	if err := errors.Join(r.serveThrough(former, "slow-disk-follower"), r.serveThrough(slow, "slow-disk-leader")); err != nil {
		return err
	}
	after, err := r.term()
	if err != nil {
		return err
	}
	emit("slow-disk-elections", float64(after-before))
	if err := r.cluster.restartUnder(slow, nil); err != nil {
		return err
	}
	calls, err := os.ReadFile(trace)
	if err == nil && !bytes.Contains(calls, []byte("(DELAYED)")) {
		return errors.New("strace delayed no fsync")
	}
	return err
}

// delayingFsyncs returns a command prefix. The program keeps the process ID, and its other system calls are not traced.
func delayingFsyncs(trace string) []string {
	return []string{
		"strace", "--daemonize", "--follow-forks", "--seccomp-bpf", "--quiet=all", "--signal=none", "--output=" + trace,
		"--trace=fsync,fdatasync", fmt.Sprintf("--inject=fsync,fdatasync:delay_exit=%d", slowFsync.Microseconds()),
	}
}

func (c *cluster) restartUnder(m *member, prefix []string) error {
	if err := m.process.stop(syscall.SIGTERM); err != nil {
		return err
	}
	m.prefix = prefix
	return c.start(m)
}

// serveThrough sends the steady load to one member. It counts failed calls and tolerates them.
func (r *round) serveThrough(m *member, figure string) error {
	client, err := r.cluster.connect(m)
	if err != nil {
		return err
	}
	defer client.Close()
	if _, err := memberStatus(client); err != nil {
		return err
	}
	through := *r
	through.client = client
	updates, reads := through.during(r.interval, func() { time.Sleep(r.seconds(r.steadySeconds)) })
	updates.emit(figure + "-update")
	reads.emit(figure + "-read")
	emit(figure+"-errors", float64(len(updates.failures)+len(reads.failures)))
	return nil
}
