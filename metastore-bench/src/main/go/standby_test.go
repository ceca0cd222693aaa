package main

import (
	"flag"
	"io"
	"math"
	"sync"
	"testing"
)

// These tests start etcd and a MetaStore standby, and log their figures. .ci/cutover runs small forms. Options follow "--":
//
//	go test -v -timeout=0 -run TestCutover . -args -- --etcd=FILE --metastore=FILE --kube-apiserver=FILE --megabytes=100

// TestCutover moves a kube-apiserver under load from etcd to its standby by switching a TCP proxy. No acknowledged write,
// event or lock may be lost. The write pause is the longest time between two acknowledgements to one writer.
func TestCutover(t *testing.T) {
	runStandbyTest(t, runCutover, func(o options) {
		declarePair(o, 100, 3, 3)
		o.flags.String("kube-apiserver", "kube-apiserver", "kube-apiserver's executable")
	}, "pause-ms", "fenced-ms", "promote-ms", "pause-before-ms", "writes-per-s", "seed-ms", "acknowledged-writes", "failed-writes")
}

// TestStandbyLag writes to etcd at a fixed rate. The lag runs from a put's acknowledgement until a watch on the standby
// receives it. A failed put, a gap in the watch or a different hash fails the test.
func TestStandbyLag(t *testing.T) {
	runStandbyTest(t, measureLag, func(o options) {
		declarePair(o, 100, 1, 3)
		o.declareNumber("rate", 1_000, 1, 100_000, "writes per second")
		o.declareNumber("seconds", 120, 1, 3600, "duration of the load")
	}, "all-writes-per-s", "all-lag-p50-ms", "all-lag-p99-ms", "all-lag-max-ms", "all-anon-mib")
}

// TestStandbyImpact measures etcd's put latency while a standby seeds, verifies and resumes, and during a snapshot for
// comparison. A failed put, a lost lease or a different hash fails the test.
func TestStandbyImpact(t *testing.T) {
	var expected []string
	for _, phase := range []string{"idle", "snapshot", "seed", "verify", "resume", "reverify"} {
		expected = append(expected, phase+"-ms", phase+"-put-p50-ms", phase+"-put-p99-ms", phase+"-put-max-ms")
	}
	runStandbyTest(t, measureImpact, func(o options) {
		declarePair(o, 500, 3, 1)
		o.declareNumber("backlog", 150_000, 1, 1_000_000, "writes while the standby is down")
		o.declareNumber("rate", 100, 1, 100_000, "measured writes per second")
		o.declareNumber("seconds", 15, 1, 600, "duration of each baseline")
	}, expected...)
}

func declarePair(o options, megabytes, sourceMembers, members int) {
	// The upper bound leaves room for the load within the quota of 8 GiB.
	o.declareNumber("megabytes", megabytes, 0, 4000, "initial data in etcd")
	o.declareNumber("source-members", sourceMembers, 1, 7, "members of etcd")
	o.declareNumber("members", members, 1, 7, "members of the standby")
}

func runStandbyTest(t *testing.T, s scenario, declare func(options), expected ...string) {
	if flag.NArg() == 0 {
		t.Skip("needs --etcd and --metastore")
	}
	o := newOptions(command{name: t.Name(), declare: declare})
	if err := o.parse(flag.Args()); err != nil {
		t.Fatal(err)
	}
	o.server = o.command(metastoreName)
	var measured sync.Map
	print := emit
	defer func() { emit = print }()
	emit = func(name string, value float64) {
		print(name, value)
		measured.Store(name, value)
	}
	lifeline, _ := io.Pipe()
	if err := run(s, o, lifeline); err != nil {
		t.Fatal(err)
	}
	for _, name := range expected {
		if value, found := measured.Load(name); !found || math.IsNaN(value.(float64)) {
			t.Errorf("%s was not measured", name)
		}
	}
}
