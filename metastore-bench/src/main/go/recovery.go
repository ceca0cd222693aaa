package main

import (
	"context"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// dataTimeout bounds a step that reads or writes all data. Like waitTimeout, it only detects a hang.
func dataTimeout(bytes int64) time.Duration {
	return waitTimeout + time.Duration(bytes>>20)*time.Second
}

// withQuota makes room for the data and its history. A quota in the command comes later, and so takes precedence.
func withQuota(command []string, bytes int64) []string {
	return slices.Insert(slices.Clone(command), 1, "--quota-backend-bytes="+strconv.FormatInt(max(8<<30, 4*bytes), 10))
}

func (c *cluster) without(absent *member) []*member {
	return slices.DeleteFunc(slices.Clone(c.members), func(m *member) bool { return m == absent })
}

// reboot kills the member, drops its files from the page cache, and emits the time from its start to its first read.
func (c *cluster) reboot(m *member) error {
	if err := m.process.stop(syscall.SIGKILL); err != nil {
		return err
	}
	if err := forEachFile(c.path(m.name), dropFromPageCache); err != nil {
		return err
	}
	return emitMean("reboot-ms", 1, func() error { return c.start(m) })
}

// discard kills the member and deletes its data.
func (c *cluster) discard(m *member) error {
	if err := m.process.stop(syscall.SIGKILL); err != nil {
		return err
	}
	return os.RemoveAll(c.path(m.name))
}

// replace discards the member, adds it again through a client of the others, and emits the time from its start to its
// first read.
func (c *cluster) replace(m *member, others *clientv3.Client) error {
	ctx, cancel := context.WithTimeout(context.Background(), c.dataTimeout)
	defer cancel()
	status, err := others.Status(ctx, m.clientURL())
	if err != nil {
		return err
	}
	if err := c.discard(m); err != nil {
		return err
	}
	// A server refuses membership changes until the remaining members have been connected for some seconds.
	if err := retry(time.Second, func() error { return errorOf(others.MemberRemove(ctx, status.Header.MemberId)) }); err != nil {
		return err
	}
	if err := retry(time.Second, func() error { return errorOf(others.MemberAdd(ctx, []string{m.peerURL()})) }); err != nil {
		return err
	}
	// The new member fetches the member list from any peer, which must have applied the change.
	if err := c.awaitReads(c.without(m)); err != nil {
		return err
	}
	m.joins = true
	return emitMean("replace-ms", 1, func() error { return c.start(m) })
}

func errorOf[T any](_ T, err error) error { return err }
