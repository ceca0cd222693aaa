package main

import "slices"

// ageSeconds is the least duration of the steady load before the warm phase.
const ageSeconds = 120

var (
	electionPhases = []string{"leader-kill", "leader-freeze", "leader-stop", "move-leader"}
	basicPhases    = slices.Concat([]string{
		"idle", "first-calls", "load", "steady", "age", "warm", "list", "connect", "peak", "restart", "failover",
	}, electionPhases)
	// The phases that add data come last, so that they do not enlarge the snapshot.
	heavyPhases = []string{"snapshot", "scans", "lists", "reconnect", "revoke", "delete", "writes", "overload"}
	// The churn meets the rebooted member's cold caches.
	largePhases = []string{
		"footprint", "walk", "keys", "hash", "small-compaction", "hash-amid-compactions", "reboot", "churn", "replace",
	}
	phaseOrder = slices.Concat([]string{
		"pause", "idle", "first-calls", "first-minute", "load", "fill", "steady", "age", "warm", "crowded", "soak", "list",
		"connect", "peak", "restart", "slow-disk", "failover",
	}, electionPhases, heavyPhases, largePhases)
	phaseGroups = map[string][]string{
		"elections": electionPhases, "heavy": heavyPhases, "large": largePhases, "all": slices.Concat(basicPhases, heavyPhases),
	}
)

func declareProduction(o options) {
	o.declareNames("phases", basicPhases, slices.Concat(phaseOrder, []string{"elections", "heavy", "large", "all"}), "phases, or groups of them")
	o.declareNumber("objects", 5_000, 1, 10_000_000, "objects to load")
	o.declareNumber("size", 6_000, 1, 1<<20, "bytes per object")
	o.declareNumber("rate", 100, 1, 100_000, "updates and reads per second, each; half beside a heavy client")
	o.declareNumber("seconds", 40, 1, 86_400, "duration of the steady, warm, crowded and soak phases, and of each half of slow-disk")
	o.declareNumber("members", 3, 3, 9, "members of each cluster")
	o.declareNumber("leader-changes", 3, 1, 10_000, "leader changes in each of the elections phases")
	o.flags.Bool("short", false, "a functional check with a tenth of the data and durations")
}

// selectPhases expands the groups, adds the phases that the chosen ones need, and returns them in their order.
func selectPhases(chosen []string) []string {
	selected := map[string]bool{}
	for _, name := range chosen {
		selected[name] = true
		for _, phase := range phaseGroups[name] {
			selected[phase] = true
		}
	}
	anyOf := func(phases ...string) bool {
		return slices.ContainsFunc(phases, func(phase string) bool { return selected[phase] })
	}
	selected["age"] = anyOf("age", "warm")
	selected["steady"] = anyOf("steady", "age")
	selected["fill"] = anyOf("fill") || anyOf(largePhases...)
	selected["load"] = !selected["fill"] && (anyOf("load", "steady", "list", "crowded", "soak", "slow-disk") || anyOf(heavyPhases...))
	return slices.DeleteFunc(slices.Clone(phaseOrder), func(phase string) bool { return !selected[phase] })
}
