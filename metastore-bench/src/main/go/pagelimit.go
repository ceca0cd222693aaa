package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

const evictionPause = 200 * time.Millisecond

// cgroupLimit returns the memory limit of a cgroup of either version, which includes the page cache of its processes.
func cgroupLimit(dir string) (int64, error) {
	const unlimited = 1 << 60 // version 1 reports a huge number
	for _, name := range []string{"memory.max", "memory.limit_in_bytes"} {
		if text, err := os.ReadFile(filepath.Join(dir, name)); err == nil {
			if limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil && limit < unlimited {
				return limit, nil
			}
			return 0, fmt.Errorf("the cgroup %s has no memory limit: set its %s", dir, name)
		}
	}
	return 0, fmt.Errorf("%s is not a cgroup with the memory controller", dir)
}

func joinCgroup(dir string, pid int) error {
	file, err := os.OpenFile(filepath.Join(dir, "cgroup.procs"), os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return fmt.Errorf("cannot move a member into its cgroup: %w", err)
	}
	defer file.Close()
	_, err = fmt.Fprintln(file, pid)
	return err
}

// evictUntil drops the files in the directories from the page cache again and again, and returns the passes per second.
func evictUntil(ctx context.Context, dirs []string) float64 {
	start, passes := time.Now(), 0
	for pause := time.NewTicker(evictionPause); ; passes++ {
		select {
		case <-ctx.Done():
			pause.Stop()
			return float64(passes) / time.Since(start).Seconds()
		case <-pause.C:
		}
		for _, dir := range dirs {
			_ = forEachFile(dir, evictCleanPages) // The members delete files meanwhile.
		}
	}
}

// forEachFile continues after an error, and returns all errors.
func forEachFile(dir string, action func(*os.File) error) (errs error) {
	_ = filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			var file *os.File
			if file, err = os.Open(path); err == nil {
				err = errors.Join(action(file), file.Close())
			}
		}
		errs = errors.Join(errs, err)
		return nil
	})
	return errs
}
