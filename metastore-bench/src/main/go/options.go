package main

import (
	"flag"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// options is the command line of one command.
type options struct {
	flags *flag.FlagSet
	// server is the executable that a scenario measures, with its extra arguments.
	server []string
}

// newOptions declares the options that every scenario has, and the command's own.
func newOptions(c command) options {
	o := options{flags: flag.NewFlagSet(c.name, flag.ContinueOnError)}
	o.flags.Usage = func() {
		fmt.Fprintf(o.flags.Output(), "Usage: metastore-bench %s [OPTION...]\n%s\n", c.name, c.summary)
		o.flags.PrintDefaults()
	}
	o.flags.String("metastore", "metastore", "MetaStore's launcher")
	o.flags.Var(&list{}, "metastore-arg", "extra argument for MetaStore; repeatable")
	o.flags.String("etcd", "", "etcd's executable")
	o.flags.String("work-dir", "target", "directory for the servers' data")
	o.declareNumber("port", 23_800, 1, 65_500, "first loopback port")
	c.declare(o)
	return o
}

func (o options) declareNumber(name string, value, least, most int, usage string) {
	o.flags.Var(&bounded{value, least, most}, name, usage)
}

// declareNames declares a comma-separated selection from the known names.
func (o options) declareNames(name string, value, known []string, usage string) {
	o.flags.Var(&selection{value, known}, name, usage+": any of "+strings.Join(known, ", "))
}

// parse prints its error.
func (o options) parse(arguments []string) error {
	err := o.flags.Parse(arguments)
	if err == nil && o.flags.NArg() > 0 {
		err = fmt.Errorf("unexpected argument %q", o.flags.Arg(0))
		fmt.Fprintln(o.flags.Output(), err)
	}
	return err
}

// command returns the executable in the named option. Every server but etcd gets MetaStore's extra arguments.
func (o options) command(server string) []string {
	if server == etcdName {
		return []string{o.text(server)}
	}
	return append([]string{o.text(server)}, *o.flags.Lookup("metastore-arg").Value.(*list)...)
}

func (o options) text(name string) string { return o.flags.Lookup(name).Value.String() }

func (o options) number(name string) int { return o.flags.Lookup(name).Value.(*bounded).value }

func (o options) names(name string) []string { return o.flags.Lookup(name).Value.(*selection).chosen }

func (o options) seconds(name string) time.Duration {
	return time.Duration(o.number(name)) * time.Second
}

func (o options) isSet(name string) bool { return o.text(name) == "true" }

type bounded struct{ value, least, most int }

func (b *bounded) String() string { return strconv.Itoa(b.value) }

func (b *bounded) Set(text string) error {
	value, err := strconv.Atoi(text)
	if err != nil || value < b.least || value > b.most {
		return fmt.Errorf("must be %d to %d", b.least, b.most)
	}
	b.value = value
	return nil
}

type selection struct{ chosen, known []string }

func (s *selection) String() string { return strings.Join(s.chosen, ",") }

func (s *selection) Set(text string) error {
	s.chosen = strings.Split(text, ",")
	for _, name := range s.chosen {
		if !slices.Contains(s.known, name) {
			return fmt.Errorf("unknown name %q", name)
		}
	}
	return nil
}

type list []string

func (l *list) String() string { return strings.Join(*l, " ") }

func (l *list) Set(text string) error {
	*l = append(*l, text)
	return nil
}
