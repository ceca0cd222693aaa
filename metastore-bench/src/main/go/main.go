// Command production is the driver of metastore-bench's production, interfaces, capacity, cutover and standby commands.
// It starts the servers, runs a scenario through etcd's Go client, and prints each figure as a line "name value".
// It stops its servers and exits when standard input closes, so that none outlives the caller.
//
//	production COMMAND --option=value... -- SERVER [ARGUMENT...]
//
// The Java class of each command declares, documents and checks its options, and passes all of them.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

var scenarios = map[string]func(*testbed, options) error{
	"production":     runRound,
	"interfaces":     measureInterfaces,
	"capacity":       runCapacity,
	"cutover":        runCutover,
	"standby":        measureLag,
	"standby-impact": measureImpact,
}

// options is the command line. A missing option causes a panic, so a scenario reads all before it starts a server.
type options struct{ flags, server []string }

func (o options) text(name string) string {
	for _, flag := range o.flags {
		if value, found := strings.CutPrefix(flag, "--"+name+"="); found {
			return value
		}
	}
	panic("missing option --" + name)
}

func (o options) number(name string) int {
	value, err := strconv.Atoi(o.text(name))
	if err != nil {
		panic(err)
	}
	return value
}

func (o options) seconds(name string) time.Duration {
	return time.Duration(o.number(name)) * time.Second
}

func (o options) isSet(name string) bool { return o.text(name) == "true" }

func main() {
	end := slices.Index(os.Args, "--")
	if end < 2 || end == len(os.Args)-1 || scenarios[os.Args[1]] == nil {
		fmt.Fprintln(os.Stderr, "run this program through metastore-bench")
		os.Exit(2)
	}
	if err := run(scenarios[os.Args[1]], options{os.Args[2:end], os.Args[end+1:]}); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(scenario func(*testbed, options) error, o options) error {
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	// Without a handler, printing to a caller that has exited would kill this process before it cleans up.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		interrupted <- syscall.SIGHUP
	}()

	t, err := newTestbed(o.text("work-dir"), o.number("port"))
	if err != nil {
		return err
	}
	defer t.close()
	finished := make(chan error, 1)
	go func() { finished <- scenario(t, o) }()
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
