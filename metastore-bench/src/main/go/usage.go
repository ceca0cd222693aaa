package main

import (
	"fmt"
	"math"
	"os"
	"strconv"
	"strings"
	"time"
)

const cpuMillisPerTick = 10

// usage is a sample of the mean resource usage per member. The figures are NaN on systems without /proc.
type usage struct {
	at                time.Time
	cpuMillis, rssMiB float64
}

func sampleUsage(c *cluster) usage {
	u := usage{at: time.Now()}
	for _, m := range c.members {
		pid := m.process.Pid
		ticks := procField(pid, "stat", ")", 11) + procField(pid, "stat", ")", 12) // user and system time
		u.cpuMillis += ticks * cpuMillisPerTick / clusterSize
		u.rssMiB += procField(pid, "status", "VmRSS:", 0) / 1024 / clusterSize
	}
	return u
}

func (u usage) emitSince(before usage, phase string) {
	emit(phase+"-millicores", (u.cpuMillis-before.cpuMillis)/u.at.Sub(before.at).Seconds())
	emit(phase+"-rss-mib", u.rssMiB)
}

// procField returns the numeric field with the given index after the last occurrence of the marker, or NaN.
func procField(pid int, file, marker string, index int) float64 {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file))
	start := strings.LastIndex(string(content), marker)
	if err != nil || start < 0 {
		return math.NaN()
	}
	if fields := strings.Fields(string(content[start+len(marker):])); index < len(fields) {
		if value, err := strconv.ParseFloat(fields[index], 64); err == nil {
			return value
		}
	}
	return math.NaN()
}
