package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	lockPrefix     = "/lock"
	sessionSeconds = 20
)

// contender holds the lock or waits for it. The run fails if its session ends.
type contender struct {
	session *concurrency.Session
	mutex   *concurrency.Mutex
	locked  chan error
}

// contend returns once the new contender is in the lock's queue.
func contend(t *testbed, client *clientv3.Client) (*contender, error) {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(sessionSeconds))
	if err != nil {
		return nil, err
	}
	c := &contender{session, concurrency.NewMutex(session, lockPrefix), make(chan error, 1)}
	go func() { c.locked <- c.mutex.Lock(client.Ctx()) }()
	go func() {
		<-session.Done()
		t.fail(fmt.Errorf("the session with lease %x has ended", session.Lease()))
	}()
	return c, retry(20*time.Millisecond, func() error {
		response, err := do(client, clientv3.OpGet(fmt.Sprintf("%s/%x", lockPrefix, session.Lease())))
		if err == nil && response.Get().Count == 0 {
			return errors.New("the lock's key was not created")
		}
		return err
	})
}

func (c *contender) awaitOwnership(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return errors.New("the lock was not acquired")
	case err := <-c.locked:
		if err != nil {
			return err
		}
	}
	response, err := c.session.Client().Txn(ctx).If(c.mutex.IsOwner()).Commit()
	if err == nil && !response.Succeeded {
		return errors.New("the lock's key is gone or has another create revision")
	}
	return err
}

// renewals observes the session's own renewals from now on: the client shares one keep-alive loop per lease.
func (c *contender) renewals() (<-chan *clientv3.LeaseKeepAliveResponse, error) {
	return c.session.Client().KeepAlive(c.session.Ctx(), c.session.Lease())
}

// passLock checks that the holder still excludes the waiter, and that the waiter acquires the lock after the release.
func passLock(holder, waiter *contender) error {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	if err := holder.awaitOwnership(ctx); err != nil {
		return err
	}
	if len(waiter.locked) > 0 {
		return errors.Join(errors.New("the waiter's Lock returned while the lock was held"), <-waiter.locked)
	}
	if err := holder.mutex.Unlock(ctx); err != nil {
		return err
	}
	return waiter.awaitOwnership(ctx)
}
