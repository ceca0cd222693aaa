package main

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	writerCount    = 4
	writerInterval = 40 * time.Millisecond
)

// writers create config maps, each with one request in flight. A failed request may have taken effect, so no name is reused.
type writers struct {
	fullRate atomic.Bool // until it is set, each writer pauses for a second between requests
	stopping atomic.Bool
	running  sync.WaitGroup

	mu           sync.Mutex
	acknowledged [writerCount][]creation
	failures     int
	lastFailure  error
}

type creation struct {
	configMap
	at time.Time
}

func startWriters(api *apiServer) *writers {
	w := new(writers)
	for writer := range writerCount {
		w.running.Go(func() {
			ticks := time.Tick(writerInterval)
			for n := 0; !w.stopping.Load(); n++ {
				object, err := api.create(fmt.Sprintf("writer%d-%d", writer, n))
				w.record(writer, object, err)
				if !w.fullRate.Load() {
					time.Sleep(time.Second)
				}
				<-ticks
			}
		})
	}
	return w
}

func (w *writers) record(writer int, object configMap, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil {
		w.failures++
		w.lastFailure = err
		return
	}
	w.acknowledged[writer] = append(w.acknowledged[writer], creation{object, time.Now()})
}

// awaitMore returns when every writer has completed that many further writes.
func (w *writers) awaitMore(count int) error {
	start := time.Now()
	return retry(writerInterval, func() error {
		w.mu.Lock()
		defer w.mu.Unlock()
		for _, writes := range w.acknowledged {
			if len(writes) < count || writes[len(writes)-count].at.Before(start) {
				return errors.Join(errors.New("a writer makes no progress"), w.lastFailure)
			}
		}
		return nil
	})
}

// longestPause returns the longest time between two acknowledgements to one writer that ended after the start.
func (w *writers) longestPause(start time.Time) (longest time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, writes := range w.acknowledged {
		for i := len(writes) - 1; i > 0 && writes[i].at.After(start); i-- {
			longest = max(longest, writes[i].at.Sub(writes[i-1].at))
		}
	}
	return longest
}

// stop returns all acknowledged writes.
func (w *writers) stop() []creation {
	w.stopping.Store(true)
	w.running.Wait()
	return slices.Concat(w.acknowledged[:]...)
}
