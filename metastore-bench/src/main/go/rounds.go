package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"time"
)

// The name of a server is also the option that holds its executable.
const (
	etcdName      = "etcd"
	metastoreName = "metastore"
	baselineName  = "baseline"
	roundOption   = "round-of"
)

func declareRounds(o options, rounds int) {
	o.declareNumber("rounds", rounds, 1, 1000, "runs per server, each on new members")
	o.flags.String(baselineName, "", "launcher of another MetaStore build to measure too")
	o.flags.String("json", "", "file for the figures of every round")
	o.flags.String(roundOption, "", "internal: run one round of this server")
}

// alternate measures each server once per round, reverses their order every round, and prints the table.
func alternate(o options) error {
	r := record{Rounds: map[string][]figures{}, Failures: []string{}, Conditions: []string{
		"date: " + time.Now().UTC().Format(time.DateOnly),
		fmt.Sprintf("machine: %d CPUs, %s %s", runtime.NumCPU(), runtime.GOOS, runtime.GOARCH),
	}}
	var servers []string
	for _, server := range []string{etcdName, metastoreName, baselineName} {
		if server != metastoreName && o.text(server) == "" {
			continue
		}
		version, err := exec.Command(o.text(server), "--version").Output()
		if err != nil {
			return fmt.Errorf("--%s: %w", server, err)
		}
		servers = append(servers, server)
		r.Conditions = append(r.Conditions, server+": "+describeVersion(string(version)))
	}
	r.Conditions = append(r.Conditions, "options: "+o.describe())
	if name := o.text("json"); name != "" {
		// An unwritable file must fail the command before it measures.
		file, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY, 0o644)
		if err != nil {
			return err
		}
		file.Close()
	}
	for round := range o.number("rounds") {
		for _, server := range servers {
			label := fmt.Sprintf("round %d %s", round+1, server)
			if err := r.measure(server, label); err != nil {
				r.Failures = append(r.Failures, fmt.Sprintf("%s FAILED: %v", label, err))
			}
		}
		slices.Reverse(servers)
	}
	fmt.Print(r.markdown())
	if err := r.write(o.text("json")); err != nil || len(r.Failures) == 0 {
		return err
	}
	return errors.New(strings.Join(r.Failures, "\n"))
}

// describeVersion returns MetaStore's commit, or else the first line of the output of --version.
func describeVersion(output string) string {
	if _, commit, found := strings.Cut(output, "MetaStore Commit: "); found {
		output = "commit " + commit
	}
	line, _, _ := strings.Cut(output, "\n")
	return line
}

// describe lists the options that affect the figures, and no paths.
func (o options) describe() string {
	var words []string
	o.flags.VisitAll(func(f *flag.Flag) {
		if !slices.Contains([]string{etcdName, metastoreName, baselineName, roundOption, "work-dir", "json", "port"}, f.Name) && f.Value.String() != "" {
			words = append(words, "--"+f.Name+"="+f.Value.String())
		}
	})
	return strings.Join(words, " ")
}

// measure runs one round in a new process, because a failed round leaves its clients running.
func (r *record) measure(server, label string) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	child := exec.Command(self, append(os.Args[1:], "--"+roundOption+"="+server)...)
	child.Stderr = os.Stderr
	// The child stops its servers when this pipe closes.
	lifeline, err := child.StdinPipe()
	if err != nil {
		return err
	}
	defer lifeline.Close()
	output, err := child.StdoutPipe()
	if err != nil {
		return err
	}
	if err := child.Start(); err != nil {
		return err
	}
	round := figures{}
	r.Rounds[server] = append(r.Rounds[server], round)
	for lines := bufio.NewScanner(output); lines.Scan(); {
		fmt.Fprintln(os.Stderr, label, lines.Text())
		var name string
		var value float64
		if _, err := fmt.Sscan(lines.Text(), &name, &value); err == nil && !math.IsNaN(value) && !math.IsInf(value, 0) {
			round[name] = value
			if !slices.Contains(r.names, name) {
				r.names = append(r.names, name)
			}
		}
	}
	return child.Wait()
}

// write does nothing without a file name.
func (r *record) write(file string) error {
	if file == "" {
		return nil
	}
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(file, append(text, '\n'), 0o644)
}
