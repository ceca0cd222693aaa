package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// A node renews its lease, and one of its pods is updated and one read, once in these periods.
	heartbeatPeriod = 10 * time.Second
	podPeriod       = 100 * time.Second
	backupFile      = "backup.db"
)

// capacity fills a cluster with Kubernetes objects and as much history, and maintains it under the load of its nodes.
type capacity struct {
	megabytes, size, nodes int
	steady, compaction     time.Duration
	backup                 bool

	cluster *cluster
	objects int
	// victim is rebooted and replaced. The client calls only the others, if there are any.
	victim   *member
	running  []*member
	client   *clientv3.Client
	history  *retention
	failures int
	// hash is the members' common hash, at the compact revision of the backup.
	hash *clientv3.HashKVResponse
}

func declareCapacity(o options) {
	o.declareNumber("megabytes", 200, 1, 1_000_000, "data, half of it history")
	o.declareNumber("members", 3, 1, 9, "members; a single one reboots without load, and is not replaced")
	o.declareNumber("nodes", 5_000, 1, 100_000, "each sends a heartbeat every 10 s, and a pod update and a read every 100 s")
	o.declareNumber("seconds", 300, 1, 86_400, "duration of the steady step")
	o.declareNumber("compaction-seconds", 60, 1, 86_400, "pause between compactions")
	o.flags.Bool("no-backup", false, "omit the backup and restore, which need the data's size on disk")
	o.flags.Bool("evict", false, "evict the members' files from the page cache five times a second")
	o.flags.String("cgroup", "", "instead, run all members in this cgroup, whose memory limit includes their page cache")
}

func runCapacity(t *testbed, o options) (err error) {
	if o.number("members") == 2 {
		return errors.New("--members must not be 2, because one member alone has no quorum")
	}
	if o.text(etcdName) != "" {
		return errors.New("capacity measures only MetaStore, so it takes no --etcd")
	}
	s := &capacity{
		megabytes: o.number("megabytes"), size: o.number("members"), nodes: o.number("nodes"),
		steady: o.seconds("seconds"), compaction: o.seconds("compaction-seconds"), backup: !o.isSet("no-backup"),
	}
	bytes := int64(s.megabytes) * 1_000_000
	s.objects = max(replicas, int(bytes/2/meanObjectBytes))
	if s.cluster, err = newCluster(t, "m", s.size, withQuota(o.server, bytes)); err != nil {
		return err
	}
	s.cluster.dataTimeout = dataTimeout(bytes)
	stopLimit, err := s.limitPageCache(o.text("cgroup"), o.isSet("evict"))
	if err != nil {
		return err
	}
	defer stopLimit()
	if err := s.start(); err != nil {
		return err
	}
	defer s.client.Close()
	if err := s.fill(); err != nil {
		return fmt.Errorf("fill: %w", err)
	}
	if err := s.cluster.whileWatching(s.running, s.client, s.maintain); err != nil {
		return err
	}
	emit("failed-requests", float64(s.failures))
	if s.backup {
		if err := s.restore(); err != nil {
			return fmt.Errorf("restore: %w", err)
		}
	}
	if s.failures > 0 {
		return fmt.Errorf("%d requests failed", s.failures)
	}
	return nil
}

// limitPageCache returns the function that ends the limit.
func (s *capacity) limitPageCache(cgroup string, evict bool) (func(), error) {
	if cgroup != "" {
		limit, err := cgroupLimit(cgroup)
		if err == nil {
			s.cluster.cgroup = cgroup
			emit("cgroup-mib", float64(limit>>20))
		}
		return func() {}, err
	}
	if !evict {
		return func() {}, nil
	}
	if err := forEachFile(s.cluster.path(caFile), evictCleanPages); err != nil {
		return nil, fmt.Errorf("cannot evict files from the page cache: %w", err)
	}
	var dirs []string
	for _, m := range s.cluster.members {
		dirs = append(dirs, s.cluster.path(m.name))
	}
	ctx, stop := context.WithCancel(context.Background())
	rate := make(chan float64)
	go func() { rate <- evictUntil(ctx, dirs) }()
	return func() {
		stop()
		emit("evictions-per-second", <-rate)
	}, nil
}

func (s *capacity) start() error {
	if err := s.cluster.start(s.cluster.members...); err != nil {
		return err
	}
	all, err := s.cluster.connect(s.cluster.members...)
	if err != nil {
		return err
	}
	defer all.Close()
	if _, s.victim, err = s.cluster.findLeader(all); err != nil {
		return err
	}
	if s.running = s.cluster.without(s.victim); s.size == 1 {
		s.running = s.cluster.members
	}
	s.client, err = s.cluster.connect(s.running...)
	s.history = &retention{client: s.client, timeout: s.cluster.dataTimeout}
	return err
}

// fill writes every object twice, so that the first versions are history.
func (s *capacity) fill() error {
	const progressSteps = 20
	var written atomic.Int64
	step := int64(s.megabytes) * 1_000_000 / progressSteps
	err := emitMean("fill-ms", 1, func() error {
		for _, record := range []func(int64, int){func(int64, int) {}, s.history.record} {
			failures, err := bulkWrite(s.client, s.objects, bulkTxnBytes/meanObjectBytes,
				func(n int) (string, string) { return object(scattered(n, s.objects)) },
				func(revision int64, bytes int) {
					record(revision, bytes)
					if total := written.Add(int64(bytes)); total/step > (total-int64(bytes))/step {
						emit("fill-mb", float64(total)/1e6)
					}
				})
			if s.failures += int(failures); err != nil {
				return err
			}
		}
		return nil
	})
	s.history.limit = s.history.bytes
	emit("fill-mb", float64(written.Load())/1e6)
	emit("fill-errors", float64(s.failures))
	emit("objects", float64(s.objects))
	emitFootprint(s.cluster, "fill")
	return err
}

// maintain runs the steps beside regular compactions.
func (s *capacity) maintain() error {
	if err := s.underLoad("first-compaction", func() error { return s.history.compact("first-compaction-ms") }); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(context.Background())
	compactionFailures := make(chan int, 1)
	go func() { compactionFailures <- s.history.compactEvery(ctx, s.compaction) }()
	err := s.steps()
	if stop(); err != nil {
		return err
	}
	s.failures += <-compactionFailures
	return nil
}

func (s *capacity) steps() error {
	if err := s.underLoad("steady", func() error { time.Sleep(s.steady); return nil }); err != nil {
		return err
	}
	emitFootprint(s.cluster, "steady")
	if status, err := memberStatus(s.client); err == nil {
		emit("steady-in-use-mb", float64(status.DbSizeInUse)/1e6)
	}
	if err := s.recoverVictim(); err != nil {
		return err
	}

	// Hashes are comparable only under one compact revision. Compactions resume once the backup has begun.
	s.history.pause.Lock()
	resume := sync.OnceFunc(s.history.pause.Unlock)
	defer resume()
	if err := s.underLoad("hash", s.compareMembers); err != nil || !s.backup {
		return err
	}
	if err := s.makeRoomForBackup(); err != nil {
		return err
	}
	return s.underLoad("backup", func() error { return s.save(resume) })
}

func (s *capacity) recoverVictim() error {
	reboot := func() error { return s.cluster.reboot(s.victim) }
	if s.size == 1 {
		s.history.pause.Lock()
		// The last read waits until the client has reconnected.
		err := errors.Join(reboot(), retry(time.Second, func() error { return s.read(0) }))
		s.history.pause.Unlock()
		return err
	}
	if err := s.underLoad("reboot", reboot); err != nil {
		return err
	}
	return s.underLoad("replace", func() error { return s.cluster.replace(s.victim, s.client) })
}

// underLoad emits the latency and the failures of heartbeats, pod updates and reads during the action.
func (s *capacity) underLoad(step string, action func() error) error {
	heartbeatInterval, podInterval := heartbeatPeriod/time.Duration(s.nodes), podPeriod/time.Duration(s.nodes)
	ctx, stop := context.WithCancel(context.Background())
	var (
		loops                   sync.WaitGroup
		heartbeats, pods, reads samples
	)
	loops.Go(func() {
		heartbeats = openLoop(ctx, heartbeatInterval, func(n int) error { return s.update(nodeLease(n % s.nodes)) })
	})
	loops.Go(func() { pods = openLoop(ctx, podInterval, func(int) error { return s.update(object(s.randomPod())) }) })
	loops.Go(func() { reads = openLoop(ctx, podInterval, s.read) })
	err := action()
	stop()
	loops.Wait()
	heartbeats.emit(step + "-heartbeat")
	pods.emit(step + "-update")
	reads.emit(step + "-read")
	failures := len(heartbeats.failures) + len(pods.failures) + len(reads.failures)
	emit(step+"-errors", float64(failures))
	if s.failures += failures; failures > 0 {
		fmt.Fprintf(os.Stderr, "%s: %v\n", step, errors.Join(heartbeats.err(), pods.err(), reads.err()))
	}
	if err != nil {
		return fmt.Errorf("%s: %w", step, err)
	}
	return nil
}

func (s *capacity) randomPod() int {
	for {
		if n := rand.IntN(s.objects); isPod(n) {
			return n
		}
	}
}

func (s *capacity) update(key, value string) error {
	response, err := do(s.client, guardedPut(key, value))
	if err == nil {
		s.history.record(response.Txn().Header.Revision, len(key)+len(value))
	}
	return err
}

func (s *capacity) read(int) error {
	key, _, _ := objectKey(s.randomPod())
	response, err := do(s.client, clientv3.OpGet(key))
	if err == nil && len(response.Get().Kvs) != 1 {
		return fmt.Errorf("%s is missing", key)
	}
	return err
}

func (s *capacity) hashOf(m *member, revision int64) (*clientv3.HashKVResponse, error) {
	ctx, cancel := context.WithTimeout(context.Background(), s.cluster.dataTimeout)
	defer cancel()
	return s.client.HashKV(ctx, m.clientURL(), revision)
}

// compareMembers hashes one revision on all members at once.
func (s *capacity) compareMembers() error {
	current, err := do(s.client, clientv3.OpGet("revision"))
	if err != nil {
		return err
	}
	if err := s.cluster.awaitReads(s.cluster.members); err != nil {
		return err
	}
	hashes := make([]*clientv3.HashKVResponse, s.size)
	err = emitMean("hash-ms", 1, func() error {
		return errorOf(closedLoop(s.size, func(n int) bool { return n < s.size }, func(n int) (err error) {
			hashes[n], err = s.hashOf(s.cluster.members[n], current.Get().Header.Revision)
			return err
		}))
	})
	if err != nil {
		return err
	}
	s.hash = hashes[0]
	for i, hash := range hashes {
		if err := s.requireSameHash(s.cluster.members[i].name, hash); err != nil {
			return err
		}
	}
	emit("equal-member-hashes", float64(s.size))
	return nil
}

func (s *capacity) requireSameHash(name string, got *clientv3.HashKVResponse) error {
	if got.Hash != s.hash.Hash || got.CompactRevision != s.hash.CompactRevision {
		return fmt.Errorf("at revision %d, %s has hash %d with compact revision %d, and the first member %d with %d",
			s.hash.HashRevision, name, got.Hash, got.CompactRevision, s.hash.Hash, s.hash.CompactRevision)
	}
	return nil
}

// makeRoomForBackup discards the victim if the disk could not also hold the backup, which is not compressed.
func (s *capacity) makeRoomForBackup() error {
	members := s.size
	if s.size > 1 && freeBytes(s.cluster.dir) < float64(s.megabytes)*1e6*1.25 {
		if err := s.cluster.discard(s.victim); err != nil {
			return err
		}
		s.cluster.members, members = s.running, members-1
	}
	emit("backup-members", float64(members))
	return nil
}

// save calls begun when the first bytes have arrived.
func (s *capacity) save(begun func()) error {
	var done atomic.Bool
	defer done.Store(true)
	go func() {
		for ; !done.Load(); time.Sleep(100 * time.Millisecond) {
			files, _ := filepath.Glob(s.cluster.path(backupFile + "*"))
			for _, file := range files {
				if info, err := os.Stat(file); err == nil && info.Size() > 0 {
					begun()
					return
				}
			}
		}
	}()
	return s.snapshotTool("backup-ms", "save", "--endpoints="+s.running[0].clientURL(),
		"--cacert="+s.cluster.path(caFile), "--cert="+s.cluster.path(certFile), "--key="+s.cluster.path(keyFile))
}

func (s *capacity) snapshotTool(figure, command string, flags ...string) error {
	return emitMean(figure, 1, func() error {
		arguments := append([]string{"snapshot", command, s.cluster.path(backupFile)}, flags...)
		return s.cluster.runTool("snapshot-"+command, s.cluster.dataTimeout, s.cluster.command[0], arguments...)
	})
}

// restore frees the disk, and compares a single restored member with the former ones.
func (s *capacity) restore() error {
	for _, m := range s.cluster.members {
		if err := s.cluster.discard(m); err != nil {
			return err
		}
	}
	m := s.running[0]
	s.cluster.members = []*member{m}
	if err := s.snapshotTool("status-ms", "status"); err != nil {
		return err
	}
	if err := s.snapshotTool("restore-ms", "restore", "--name="+m.name, "--data-dir="+s.cluster.path(m.name),
		"--initial-cluster="+m.name+"="+m.peerURL(), "--initial-advertise-peer-urls="+m.peerURL()); err != nil {
		return err
	}
	if err := os.Remove(s.cluster.path(backupFile)); err != nil {
		return err
	}
	if err := emitMean("restored-start-ms", 1, func() error { return s.cluster.start(m) }); err != nil {
		return err
	}
	emitFootprint(s.cluster, "restored")
	hash, err := s.hashOf(m, s.hash.HashRevision)
	if err != nil {
		return err
	}
	if err := s.requireSameHash("the restored member", hash); err != nil {
		return err
	}
	emit("equal-restored-hashes", 1)
	return nil
}
