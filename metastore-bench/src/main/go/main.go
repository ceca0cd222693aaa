// Command metastore-bench runs the production, interfaces and capacity benchmarks through etcd's Go client.
// metastore-bench/bin/metastore-bench builds and starts it, and README.md describes the benchmarks.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
)

// scenario starts its servers on the testbed, measures once, and emits its figures.
type scenario func(*testbed, options) error

// command is a scenario with its own options.
type command struct {
	name, summary string
	rounds        int // the default
	declare       func(options)
	run           scenario
}

var commands = []command{
	{"production", "Measures a cluster with mutual TLS.", 3, declareProduction, runRound},
	{"interfaces", "Measures the JSON API, probes, leases, locks, large values and bulk calls.", 3, declareInterfaces, measureInterfaces},
	{"capacity", "Takes a large Kubernetes store through reboot, replacement and restore.", 1, declareCapacity, runCapacity},
}

func main() {
	for _, c := range commands {
		if len(os.Args) > 1 && os.Args[1] == c.name {
			os.Exit(c.execute(os.Args[2:]))
		}
	}
	fmt.Fprintln(os.Stderr, "the first argument must be production, interfaces or capacity")
	os.Exit(2)
}

// execute returns the exit code.
func (c command) execute(arguments []string) int {
	o := newOptions(c)
	declareRounds(o, c.rounds)
	if err := o.parse(arguments); errors.Is(err, flag.ErrHelp) {
		return 0
	} else if err != nil {
		return 2
	}
	var err error
	if name := o.text(roundOption); name == "" {
		err = alternate(o)
	} else {
		o.server = o.command(name)
		err = run(c.run, o, os.Stdin)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

// run ends early at a signal or at the end of the lifeline, so that no server outlives the caller.
func run(s scenario, o options, lifeline io.Reader) error {
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	// Without a handler, printing to a caller that has exited would kill this process before it cleans up.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	go func() {
		_, _ = io.Copy(io.Discard, lifeline)
		interrupted <- syscall.SIGHUP
	}()

	if err := os.MkdirAll(o.text("work-dir"), 0o755); err != nil {
		return err
	}
	t, err := newTestbed(o.text("work-dir"), o.number("port"))
	if err != nil {
		return err
	}
	defer t.close()
	finished := make(chan error, 1)
	go func() { finished <- s(t, o) }()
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

// emit prints a figure as soon as it is known. Tests replace it.
var emit = func(name string, value float64) {
	fmt.Printf("%s %.3f\n", name, value)
}
