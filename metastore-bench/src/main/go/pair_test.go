package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	prefillPrefix   = "/prefill/"
	keysPerMegabyte = 125
)

// pair is an etcd cluster and its MetaStore standby.
type pair struct {
	*testbed
	source, standby *cluster
	sourceClient    *clientv3.Client
	prefilledKeys   int64
	dataTimeout     time.Duration // bounds the steps that read all data
}

// startSource starts and fills the source. The standby is not running yet.
func startSource(t *testbed, o options) (p *pair, err error) {
	megabytes, standbySize := o.number("megabytes"), o.number("members")
	const quota = "--quota-backend-bytes=8589934592"
	p = &pair{testbed: t, dataTimeout: waitTimeout + time.Duration(megabytes)*time.Second}
	if p.source, err = newCluster(t, "source", o.number("source-members"), []string{o.text("etcd"), quota}); err != nil {
		return nil, err
	}
	if err = p.source.start(p.source.members...); err != nil {
		return nil, err
	}
	if p.sourceClient, err = p.source.connect(p.source.members...); err != nil {
		return nil, err
	}
	if err = emitMean("prefill-ms", 1, func() error { return p.prefill(megabytes) }); err != nil {
		return nil, err
	}
	command := slices.Concat(o.server[:1], []string{
		quota,
		"--standby-of=" + strings.Join(clientURLs(p.source.members), ","),
		"--standby-cacert=" + t.path(caFile),
		"--standby-cert=" + t.path(certFile),
		"--standby-key=" + t.path(keyFile),
	}, o.server[1:])
	if p.standby, err = newCluster(t, "standby", standbySize, command); err != nil {
		return nil, err
	}
	return p, nil
}

// prefill writes incompressible values, one megabyte per transaction.
func (p *pair) prefill(megabytes int) error {
	p.prefilledKeys = int64(megabytes) * keysPerMegabyte
	_, err := closedLoop(4, func(n int) bool { return n < megabytes }, func(n int) error {
		var puts [keysPerMegabyte]clientv3.Op
		value := make([]byte, 1_000_000/keysPerMegabyte)
		for i := range puts {
			rand.Read(value)
			puts[i] = clientv3.OpPut(fmt.Sprintf("%s%05d/%03d", prefillPrefix, n, i), string(value))
		}
		return retry(time.Second, func() error {
			_, err := do(p.sourceClient, clientv3.OpTxn(nil, puts[:], nil))
			return err
		})
	})
	return err
}

// startStandby returns when the standby has verified its seed and every member has caught up.
func (p *pair) startStandby() error {
	return emitMean("seed-ms", 1, func() error {
		if err := p.standby.launchMembers(p.standby.members); err != nil {
			return err
		}
		for _, m := range p.standby.members {
			if err := p.awaitOK(m.clientURL()+"/readyz", p.dataTimeout); err != nil {
				return fmt.Errorf("%s is not ready: %w", m.name, err)
			}
		}
		if err := retryFor(p.dataTimeout, time.Second, p.checkFollowing); err != nil {
			return err
		}
		return p.standby.awaitReads(p.standby.members)
	})
}

func (p *pair) checkFollowing() error {
	var status struct {
		State, Error     string
		VerifiedRevision int64
	}
	err := p.standbyCommand(&status, "status")
	if err == nil && (status.State != "following" || status.VerifiedRevision == 0) {
		return fmt.Errorf("the standby is not ready for a promotion: %+v", status)
	}
	return err
}

// standbyCommand runs "metastore standby" and decodes its output.
func (p *pair) standbyCommand(result any, arguments ...string) error {
	ctx, cancel := context.WithTimeout(context.Background(), p.dataTimeout)
	defer cancel()
	output, err := exec.CommandContext(ctx, p.standby.command[0], slices.Concat([]string{"standby"}, arguments, []string{
		"--write-out=json",
		"--endpoints=" + p.standby.members[0].clientURL(),
		"--cacert=" + p.path(caFile),
		"--cert=" + p.path(certFile),
		"--key=" + p.path(keyFile),
	})...).Output()
	if exit, failed := errors.AsType[*exec.ExitError](err); failed {
		return fmt.Errorf("standby %s: %w: %s", arguments[0], err, exit.Stderr)
	}
	if err != nil {
		return err
	}
	return json.Unmarshal(output, result)
}

// compareHashes checks every member of the standby against the source, independently of the standby's own verification.
func (p *pair) compareHashes(revision int64) error {
	if err := errors.Join(p.source.awaitReads(p.source.members), p.standby.awaitReads(p.standby.members)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), p.dataTimeout)
	defer cancel()
	want, err := p.sourceClient.HashKV(ctx, p.source.members[0].clientURL(), revision)
	if err != nil {
		return err
	}
	for _, m := range p.standby.members {
		got, err := p.sourceClient.HashKV(ctx, m.clientURL(), revision)
		if err != nil {
			return err
		}
		if got.Hash != want.Hash {
			return fmt.Errorf("at revision %d, %s has hash %d and the source %d", revision, m.name, got.Hash, want.Hash)
		}
	}
	return nil
}
