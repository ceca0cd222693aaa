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
	size := float64(len(c.members))
	for _, m := range c.members {
		pid := m.process.Pid
		ticks := procField(pid, "stat", ")", 11) + procField(pid, "stat", ")", 12) // user and system time
		u.cpuMillis += ticks * cpuMillisPerTick / size
		u.rssMiB += procField(pid, "status", "VmRSS:", 0) / 1024 / size
	}
	return u
}

func (u usage) emitSince(before usage, phase string) {
	emit(phase+"-millicores", (u.cpuMillis-before.cpuMillis)/u.at.Sub(before.at).Seconds())
	emit(phase+"-rss-mib", u.rssMiB)
}

// anonymousMiB returns the anonymous resident memory of the largest member, which excludes mapped files.
func anonymousMiB(c *cluster) (largest float64) {
	for _, m := range c.members {
		largest = max(largest, procField(m.process.Pid, "status", "RssAnon:", 0)/1024)
	}
	return largest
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
