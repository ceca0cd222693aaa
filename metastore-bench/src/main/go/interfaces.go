package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"os"
	"slices"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// target is one member without TLS, and the clients that call it.
type target struct {
	*testbed
	url    string
	ctx    context.Context
	client *clientv3.Client
	web    *http.Client
	sizes  sizes
}

// row is a call that several workers repeat. The call checks its response.
type row struct {
	name    string
	workers int
	call    func(n int) error
}

// rowGroup is a set of rows that share a member.
type rowGroup struct {
	name string
	rows []string
	// prepare writes the data and returns the rows.
	prepare func(*target) ([]row, error)
}

var rowGroups = []rowGroup{
	{"gateway", []string{"json-get", "json-put", "json-list", "json-20-watches"}, (*target).gatewayRows},
	{"probes", []string{"metrics", "readyz", "status", "connect"}, (*target).probeRows},
	{"coordination", []string{"renew-once", "json-lock", "watch-open-close", "stm-transfer"}, (*target).coordinationRows},
	{"large-values", []string{"large-get", "large-put"}, (*target).largeValueRows},
	{"bulk", []string{"list-pages", "list-keys", "hash", "snapshot", "txn-100-gets", "fill-and-revoke"}, (*target).bulkRows},
}

func declareInterfaces(o options) {
	var groups, rows []string
	for _, group := range rowGroups {
		groups, rows = append(groups, group.name), append(rows, group.rows...)
	}
	o.declareNames("groups", groups, groups, "groups of rows, each on a new member")
	o.declareNames("rows", nil, rows, "run only these rows of the groups")
	o.declareNumber("seed", 0, 0, math.MaxInt32, "draws the sizes of large-values and bulk; 0 for fixed sizes")
	o.declareNumber("millis", 3000, 1, 60_000, "duration of each row's warm-up, and of its measurement")
}

// isRowChosen reports whether --rows has the row or is not given.
func isRowChosen(o options, name string) bool {
	return len(o.names("rows")) == 0 || slices.Contains(o.names("rows"), name)
}

// chosenGroups returns the groups of --groups that have a chosen row.
func chosenGroups(o options) []rowGroup {
	return slices.DeleteFunc(slices.Clone(rowGroups), func(group rowGroup) bool {
		return !slices.Contains(o.names("groups"), group.name) ||
			!slices.ContainsFunc(group.rows, func(name string) bool { return isRowChosen(o, name) })
	})
}

// measureInterfaces runs each group on a new member.
func measureInterfaces(t *testbed, o options) error {
	groups := chosenGroups(o)
	if len(groups) == 0 {
		return errors.New("no group of --groups has a row of --rows")
	}
	clientAddress, err := t.freeAddress()
	if err != nil {
		return err
	}
	peerAddress, err := t.freeAddress()
	if err != nil {
		return err
	}
	url, peerURL, command := "http://"+clientAddress, "http://"+peerAddress, withQuota(o.server, 0)
	for _, group := range groups {
		server, err := t.launch(group.name, command[0], slices.Concat([]string{
			"--data-dir=" + t.path(group.name), "--listen-client-urls=" + url, "--advertise-client-urls=" + url,
			"--listen-peer-urls=" + peerURL, "--initial-advertise-peer-urls=" + peerURL, "--initial-cluster=default=" + peerURL,
		}, command[1:])...)
		if err != nil {
			return err
		}
		if err := measureGroup(t, o, url, server.Pid, group); err != nil {
			return fmt.Errorf("%s: %w", group.name, err)
		}
		emit(group.name+"-peak-rss-mib", procField(server.Pid, "status", "VmHWM:", 0)/1024)
		if err := server.stop(syscall.SIGKILL); err != nil {
			return err
		}
		if err := os.RemoveAll(t.path(group.name)); err != nil {
			return err
		}
	}
	return nil
}

// measureGroup runs each chosen row for two windows, and emits the throughput and the server's CPU time of the second.
func measureGroup(t *testbed, o options, url string, pid int, group rowGroup) error {
	window := time.Duration(o.number("millis")) * time.Millisecond
	if err := retry(50*time.Millisecond, func() error { return errorOf(t.request(http.MethodGet, url+"/readyz", nil)) }); err != nil {
		return err
	}
	client, err := t.dial(url)
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithCancelCause(context.Background())
	defer cancel(nil)
	watchdog := time.AfterFunc(waitTimeout, func() { cancel(context.DeadlineExceeded) })
	defer watchdog.Stop()
	web := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 64, DisableCompression: true}}
	defer web.CloseIdleConnections()
	rows, err := group.prepare(&target{t, url, ctx, client, web, sizesOf(o.number("seed"))})
	if err != nil {
		return err
	}
	for _, r := range rows {
		if !isRowChosen(o, r.name) {
			continue
		}
		for _, measured := range []bool{false, true} {
			watchdog.Reset(window + waitTimeout)
			start, cpuBefore := time.Now(), cpuMillisOf(pid)
			calls, err := closedLoop(r.workers, func(n int) bool { return n == 0 || time.Since(start) < window }, r.call)
			if ctx.Err() != nil {
				return fmt.Errorf("%s: no response within %s", r.name, waitTimeout)
			} else if err != nil {
				return fmt.Errorf("%s: %w", r.name, err)
			}
			if measured {
				emit(r.name+"-per-s", float64(calls)/time.Since(start).Seconds())
				emit(r.name+"-cpu-us", 1000*(cpuMillisOf(pid)-cpuBefore)/float64(calls))
			}
		}
	}
	return nil
}

// putAll writes the numbered keys in transactions of 50.
func (t *target) putAll(count int, key func(int) string, value string, options ...clientv3.OpOption) error {
	const batch = 50
	return errorOf(closedLoop(8, func(n int) bool { return n*batch < count }, func(n int) error {
		var puts []clientv3.Op
		for i := n * batch; i < min(count, (n+1)*batch); i++ {
			puts = append(puts, clientv3.OpPut(key(i), value, options...))
		}
		return errorOf(t.client.Txn(t.ctx).Then(puts...).Commit())
	}))
}

func requireCount(what string, found, expected int) error {
	if found != expected {
		return fmt.Errorf("received %d %s instead of %d", found, what, expected)
	}
	return nil
}
