package main

import (
	"context"
	"fmt"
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
}

// row is a call that several workers repeat. The call checks its response.
type row struct {
	name    string
	workers int
	call    func(n int) error
}

// rowGroups write their data and return their rows.
var rowGroups = map[string]func(*target) ([]row, error){
	"gateway":      (*target).gatewayRows,
	"probes":       (*target).probeRows,
	"coordination": (*target).coordinationRows,
	"large-values": (*target).largeValueRows,
	"bulk":         (*target).bulkRows,
}

func declareInterfaces(o options) {
	groups := []string{"gateway", "probes", "coordination", "large-values", "bulk"}
	o.declareNames("groups", groups, groups, "groups of rows, each on a new member")
	o.declareNumber("millis", 3000, 1, 60_000, "duration of each row's warm-up, and of its measurement")
}

// measureInterfaces runs each group on a new member.
func measureInterfaces(t *testbed, o options) error {
	groups, window := o.names("groups"), time.Duration(o.number("millis"))*time.Millisecond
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
		server, err := t.launch(group, command[0], slices.Concat([]string{
			"--data-dir=" + t.path(group), "--listen-client-urls=" + url, "--advertise-client-urls=" + url,
			"--listen-peer-urls=" + peerURL, "--initial-advertise-peer-urls=" + peerURL, "--initial-cluster=default=" + peerURL,
		}, command[1:])...)
		if err != nil {
			return err
		}
		if err := measureGroup(t, url, rowGroups[group], window); err != nil {
			return fmt.Errorf("%s: %w", group, err)
		}
		emit(group+"-peak-rss-mib", procField(server.Pid, "status", "VmHWM:", 0)/1024)
		if err := server.stop(syscall.SIGKILL); err != nil {
			return err
		}
		if err := os.RemoveAll(t.path(group)); err != nil {
			return err
		}
	}
	return nil
}

// measureGroup runs each row for two windows, and emits the throughput of the second.
func measureGroup(t *testbed, url string, prepare func(*target) ([]row, error), window time.Duration) error {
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
	rows, err := prepare(&target{t, url, ctx, client, web})
	if err != nil {
		return err
	}
	for _, r := range rows {
		for _, measured := range []bool{false, true} {
			watchdog.Reset(window + waitTimeout)
			start := time.Now()
			calls, err := closedLoop(r.workers, func(n int) bool { return n == 0 || time.Since(start) < window }, r.call)
			if ctx.Err() != nil {
				return fmt.Errorf("%s: no response within %s", r.name, waitTimeout)
			} else if err != nil {
				return fmt.Errorf("%s: %w", r.name, err)
			}
			if measured {
				emit(r.name+"-per-s", float64(calls)/time.Since(start).Seconds())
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
