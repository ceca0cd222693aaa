package main

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// figures holds the results of one round by name.
type figures map[string]float64

// record holds the results of one command, as --json writes them.
type record struct {
	Conditions []string             `json:"conditions"`
	Failures   []string             `json:"failures"`
	Rounds     map[string][]figures `json:"rounds"` // by server
	names      []string             // of the figures, in the order of their measurement
}

// markdown has a row for each figure. A ratio divides MetaStore's median by the other server's.
func (r *record) markdown() string {
	var text strings.Builder
	for _, line := range slices.Concat(r.Conditions, r.Failures) {
		fmt.Fprintln(&text, "-", line)
	}
	others := slices.DeleteFunc([]string{etcdName, baselineName}, func(server string) bool { return r.Rounds[server] == nil })
	text.WriteString("\n| Median (minimum..maximum) | MetaStore |")
	for _, other := range others {
		fmt.Fprintf(&text, " %s | Ratio |", other)
	}
	fmt.Fprintf(&text, "\n|%s\n", strings.Repeat(" --- |", 2+2*len(others)))
	for _, name := range r.names {
		ours := r.sorted(metastoreName, name)
		fmt.Fprintf(&text, "| `%s` | %s |", name, spread(ours))
		for _, other := range others {
			theirs := r.sorted(other, name)
			fmt.Fprintf(&text, " %s | %s |", spread(theirs), format(median(ours)/median(theirs)))
		}
		text.WriteString("\n")
	}
	return text.String()
}

func (r *record) sorted(server, name string) (values []float64) {
	for _, round := range r.Rounds[server] {
		if value, found := round[name]; found {
			values = append(values, value)
		}
	}
	slices.Sort(values)
	return values
}

func median(sorted []float64) float64 {
	if len(sorted) == 0 {
		return math.NaN()
	}
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

func spread(sorted []float64) string {
	if len(sorted) == 0 || sorted[0] == sorted[len(sorted)-1] {
		return format(median(sorted))
	}
	return fmt.Sprintf("%s (%s..%s)", format(median(sorted)), format(sorted[0]), format(sorted[len(sorted)-1]))
}

// format keeps about three significant digits.
func format(value float64) string {
	switch size := math.Abs(value); {
	case math.IsNaN(value) || math.IsInf(value, 0):
		return "-"
	case size >= 100 || size == 0:
		return strconv.FormatFloat(value, 'f', 0, 64)
	default:
		return strconv.FormatFloat(value, 'g', 3, 64)
	}
}
