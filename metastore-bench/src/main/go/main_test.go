package main

import (
	"io"
	"strings"
	"testing"
)

func TestPhasesBringWhatTheyNeedInOrder(t *testing.T) {
	for chosen, expected := range map[string]string{
		"peak":              "peak",
		"peak,first-minute": "first-minute,peak",
		"list,idle":         "idle,load,list",
		"warm":              "load,steady,age,warm",
		"crowded,age":       "load,steady,age,crowded",
		"walk,steady":       "fill,steady,walk",
		"elections":         "leader-kill,leader-freeze,leader-stop,move-leader",
		"writes,restart":    "load,restart,writes",
	} {
		if actual := strings.Join(selectPhases(strings.Split(chosen, ",")), ","); actual != expected {
			t.Errorf("%s selects %s, not %s", chosen, actual, expected)
		}
	}
}

func TestInvalidOptionsAreRefused(t *testing.T) {
	for _, argument := range []string{"--members=2", "--rate=0", "--rate=many", "--phases=idle,nosuch", "--phases=", "--nosuch", "idle"} {
		o := newOptions(commands[0])
		o.flags.SetOutput(io.Discard)
		if o.parse([]string{argument}) == nil {
			t.Errorf("%s was accepted", argument)
		}
	}
}

func TestRowsChooseTheirGroups(t *testing.T) {
	for arguments, expected := range map[string]string{
		"":                                    "gateway,probes,coordination,large-values,bulk",
		"--groups=probes":                     "probes",
		"--rows=hash,large-get,snapshot":      "large-values,bulk",
		"--groups=bulk --rows=hash,large-get": "bulk",
		"--groups=probes --rows=hash":         "",
	} {
		o := newOptions(commands[1])
		if err := o.parse(strings.Fields(arguments)); err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, group := range chosenGroups(o) {
			names = append(names, group.name)
		}
		if actual := strings.Join(names, ","); actual != expected {
			t.Errorf("%q chooses %s, not %s", arguments, actual, expected)
		}
	}
}

func TestEachSeedRepeatsItsOwnSizesWithinTheRequestLimit(t *testing.T) {
	const maxRequestBytes = 3 << 19
	seen := map[sizes]bool{}
	for seed := range 1000 {
		s := sizesOf(seed)
		if seen[s] || s != sizesOf(seed) || min(s.largeKeys, s.bulkKeys, s.leasedKeys) < 1 ||
			max(s.largeBytes, 50*s.bulkBytes) > maxRequestBytes {
			t.Errorf("seed %d has %+v", seed, s)
		}
		seen[s] = true
	}
}

func TestRatioDividesTheMedians(t *testing.T) {
	r := record{names: []string{"puts", "errors"}, Rounds: map[string][]figures{
		metastoreName: {{"puts": 758, "errors": 0}, {"puts": 1094}, {"puts": 771}},
		etcdName:      {{"puts": 850}, {"puts": 815}, {"puts": 481}},
	}}
	expected := "| `puts` | 771 (758..1094) | 815 (481..850) | 0.946 |\n| `errors` | 0 | - | - |\n"
	if table := r.markdown(); !strings.HasSuffix(table, expected) {
		t.Error(table)
	}
}
