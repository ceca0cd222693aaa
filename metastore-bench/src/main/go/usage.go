package main

import (
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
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
		u.cpuMillis += cpuMillisOf(pid) / size
		u.rssMiB += procField(pid, "status", "VmRSS:", 0) / 1024 / size
	}
	return u
}

// cpuMillisOf returns the user and system time of a process.
func cpuMillisOf(pid int) float64 {
	return (procField(pid, "stat", ")", 11) + procField(pid, "stat", ")", 12)) * cpuMillisPerTick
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

// emitFootprint emits the mean disk space and memory per member.
func emitFootprint(c *cluster, phase string) {
	var bytes int64
	counted := map[uint64]bool{} // by inode, because snapshots consist of hard links
	for _, m := range c.members {
		// A running member deletes files, so errors are expected.
		_ = filepath.Walk(c.path(m.name), func(_ string, info fs.FileInfo, err error) error {
			if err != nil {
				return nil
			}
			if stat := info.Sys().(*syscall.Stat_t); !counted[stat.Ino] {
				counted[stat.Ino] = true
				bytes += stat.Blocks * 512
			}
			return nil
		})
	}
	emit(phase+"-disk-mib", float64(bytes)/(1<<20)/float64(len(c.members)))
	emit(phase+"-anonymous-mib", meanProcField(c, "status", "RssAnon:")/1024)
	emit(phase+"-rss-mib", meanProcField(c, "status", "VmRSS:")/1024)
}

// freeBytes returns the usable space of the directory's disk, or NaN.
func freeBytes(dir string) float64 {
	var disk syscall.Statfs_t
	if syscall.Statfs(dir, &disk) != nil {
		return math.NaN()
	}
	return float64(disk.Bavail) * float64(disk.Bsize)
}

func meanProcField(c *cluster, file, marker string) (mean float64) {
	for _, m := range c.members {
		mean += procField(m.process.Pid, file, marker, 0) / float64(len(c.members))
	}
	return mean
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
