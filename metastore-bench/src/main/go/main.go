// Command production runs one round of "metastore-bench production": it starts three members with mutual TLS, runs the
// phases through etcd's Go client, and prints each figure as a line "name value". Arguments after the flags are the
// server's command line. It stops its members and exits when standard input closes, so that none outlives the caller.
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
)

func main() {
	dir := flag.String("dir", "", "parent of the temporary directory for data and logs")
	port := flag.Int("port", 23800, "first of six loopback ports")
	names := flag.String("phases", "", "comma-separated phases")
	divisor := flag.Int("divisor", 1, "divides durations and counts")
	flag.Parse()
	if flag.NArg() == 0 || *divisor < 1 {
		flag.Usage()
		os.Exit(2)
	}
	if err := run(*dir, *port, strings.Split(*names, ","), *divisor); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(dir string, port int, names []string, divisor int) error {
	interrupted := make(chan os.Signal, 1)
	signal.Notify(interrupted, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	// Without a handler, printing to a caller that has exited would kill this process before it cleans up.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		interrupted <- syscall.SIGHUP
	}()

	c, err := newCluster(flag.Args(), dir, port)
	if err != nil {
		return err
	}
	defer c.close()
	finished := make(chan error, 1)
	go func() { finished <- runRound(c, names, divisor) }()
	select {
	case <-interrupted:
		return errors.New("interrupted")
	case err = <-c.crashes:
	case err = <-finished:
	}
	if err != nil {
		return fmt.Errorf("%w\n%s", err, c.logTails())
	}
	return nil
}

func emit(name string, value float64) {
	fmt.Printf("%s %.3f\n", name, value)
}
