// Command production is the driver of metastore-bench's production, capacity, cutover and standby commands. It starts clusters
// with mutual TLS, runs a scenario through etcd's Go client, and prints each figure as a line "name value". Arguments after the
// flags are the server's command line. It stops its servers and exits when standard input closes, so that none outlives
// the caller.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

func main() {
	dir := flag.String("dir", "", "parent of the temporary directory for data and logs")
	port := flag.Int("port", 23800, "first loopback port")
	name := flag.String("scenario", "production", "production, capacity, cutover, standby or impact")
	phases := flag.String("phases", "", "production: comma-separated phases")
	divisor := flag.Int("divisor", 1, "production: divides durations and counts")
	objects := flag.Int("objects", 5000, "production: number of objects")
	size := flag.Int("size", 6000, "production: bytes per object")
	updates := flag.Int("updates", 100, "production: steady updates per second, and as many reads")
	seconds := flag.Int("seconds", 40, "production, capacity: duration of the steady phase")
	age := flag.Int("age", 120, "production: seconds of steady load before the warm phase")
	changes := flag.Int("leader-changes", 3, "production: leader changes per phase")
	var config pairConfig
	flag.StringVar(&config.etcd, "etcd", "etcd", "cutover, standby: the source's executable")
	flag.IntVar(&config.sourceSize, "source-members", clusterSize, "cutover, standby: members of the source")
	flag.IntVar(&config.standbySize, "members", clusterSize, "production, capacity: members; cutover, standby: members of the standby")
	flag.IntVar(&config.megabytes, "megabytes", 100, "capacity, cutover, standby: initial data")
	apiServer := flag.String("kube-apiserver", "kube-apiserver", "cutover: executable")
	rate := flag.Int("rate", 1000, "standby: writes per second")
	duration := flag.Duration("duration", time.Minute, "standby: duration of the load")
	backlog := flag.Int("backlog", 150_000, "impact: writes while the standby is down; the flags of standby apply too")
	compaction := flag.Duration("compaction", time.Minute, "capacity: pause between compactions")
	nodeCount := flag.Int("nodes", 5000, "capacity: nodes whose load is simulated")
	backup := flag.Bool("backup", true, "capacity: save and restore a backup")
	evict := flag.Bool("evict", false, "capacity: evict the members' files from the page cache several times a second")
	cgroup := flag.String("cgroup", "", "capacity: run the members in this cgroup instead")
	flag.Parse()
	config.metastore = flag.Args()
	scenario := map[string]func(*testbed) error{
		"production": func(t *testbed) error {
			load := roundConfig{objects: *objects, objectBytes: *size, interval: time.Second / time.Duration(*updates),
				steadySeconds: *seconds, ageSeconds: *age, divisor: *divisor, size: config.standbySize, changes: *changes}
			return runRound(t, flag.Args(), strings.Split(*phases, ","), load)
		},
		"capacity": func(t *testbed) error {
			return runCapacity(t, flag.Args(), capacityConfig{megabytes: config.megabytes, size: config.standbySize, nodes: *nodeCount,
				steady: time.Duration(*seconds) * time.Second, compaction: *compaction, backup: *backup, evict: *evict, cgroup: *cgroup})
		},
		"cutover": func(t *testbed) error { return runCutover(t, config, *apiServer) },
		"standby": func(t *testbed) error { return measureLag(t, config, *rate, *duration) },
		"impact":  func(t *testbed) error { return measureImpact(t, config, *rate, *backlog, *duration) },
	}[*name]
	if flag.NArg() == 0 || min(*objects, *size, *updates, *seconds, *changes) < 1 || (*name == "capacity" && min(config.megabytes, *nodeCount) < 1) ||
		scenario == nil || min(*divisor, *rate, config.sourceSize, config.standbySize) < 1 || *duration < time.Second {
		flag.Usage()
		os.Exit(2)
	}
	if err := run(*dir, *port, scenario); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(dir string, port int, scenario func(*testbed) error) error {
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	// Without a handler, printing to a caller that has exited would kill this process before it cleans up.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		interrupted <- syscall.SIGHUP
	}()

	t, err := newTestbed(dir, port)
	if err != nil {
		return err
	}
	defer t.close()
	finished := make(chan error, 1)
	go func() { finished <- scenario(t) }()
	select {
	case <-interrupted:
		return errors.New("interrupted")
	case err = <-t.failures:
	case err = <-finished:
	}
	if err != nil {
		return fmt.Errorf("%w\n%s", err, t.logTails())
	}
	return nil
}

func emit(name string, value float64) {
	fmt.Printf("%s %.3f\n", name, value)
}
