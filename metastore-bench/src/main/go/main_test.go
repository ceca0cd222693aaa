package main

import (
	"io"
	"strings"
	"testing"
)

func TestPhasesBringWhatTheyNeedInOrder(t *testing.T) {
	for chosen, expected := range map[string]string{
		"peak":           "peak",
		"list,idle":      "idle,load,list",
		"warm":           "load,steady,age,warm",
		"crowded,age":    "load,steady,age,crowded",
		"walk,steady":    "fill,steady,walk",
		"elections":      "leader-kill,leader-freeze,leader-stop,move-leader",
		"writes,restart": "load,restart,writes",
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
