package main

import (
	"bytes"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"syscall"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// settleWrites is the number of writes per writer that are timed before the promotion, and again after the switch.
const settleWrites = 50

// cutover moves a kube-apiserver and a Go client from etcd to a standby. Both know only the proxy, and neither restarts.
type cutover struct {
	*pair
	proxy *proxy

	api      *apiServer
	apiWatch *sync.Map
	writers  *writers
	early    configMap // created on the source, to be updated after the switch

	client         *clientv3.Client
	watch          *arrivals
	holder, waiter *contender
	renewals       []<-chan *clientv3.LeaseKeepAliveResponse

	promotion struct {
		SourceRevision int64
		PauseSeconds   float64
	}
}

func runCutover(t *testbed, o options) (err error) {
	c, apiServerProgram := new(cutover), o.text("kube-apiserver")
	if c.pair, err = startSource(t, o); err != nil {
		return err
	}
	if c.proxy, err = startProxy(c.source); err != nil {
		return err
	}
	if c.api, err = startAPIServer(t, apiServerProgram, c.proxy.url); err != nil {
		return err
	}
	for _, step := range []struct {
		name string
		run  func() error
	}{
		{"start the clients", c.startClients},
		{"start the standby", c.startStandby},
		{"queue for the lock", c.queueForLock},
		{"switch", c.promoteAndSwitch},
		{"check the source", c.checkAndKillSource},
		{"check the writes", c.checkWrites},
		{"check resource versions", c.checkResourceVersions},
		{"check the lock", c.checkLock},
		{"check readiness", c.api.awaitReady},
	} {
		if err := step.run(); err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
	}
	return nil
}

func (c *cutover) startClients() (err error) {
	if c.client, err = c.dial(c.proxy.url); err != nil {
		return err
	}
	if c.watch, err = watchRevisions(c.testbed, c.client); err != nil {
		return err
	}
	if c.holder, err = contend(c.testbed, c.client); err != nil {
		return err
	}
	if c.early, err = c.api.create("early"); err != nil {
		return err
	}
	if c.apiWatch, err = c.api.watch(c.early.Metadata.ResourceVersion); err != nil {
		return err
	}
	c.writers = startWriters(c.api)
	return nil
}

// queueForLock runs after the seed, so the standby learns one lease from the snapshot and the other by following.
func (c *cutover) queueForLock() (err error) {
	c.waiter, err = contend(c.testbed, c.client)
	return err
}

func (c *cutover) promoteAndSwitch() error {
	// The full load starts only now, because on a small machine it would starve the standby's startup.
	c.writers.fullRate.Store(true)
	if err := c.writers.awaitMore(2); err != nil {
		return err
	}
	start := time.Now()
	if err := c.writers.awaitMore(settleWrites); err != nil {
		return err
	}
	emit("pause-before-ms", inMillis(c.writers.longestPause(start)))
	emit("writes-per-s", writerCount*settleWrites/time.Since(start).Seconds())

	start = time.Now()
	if err := c.standbyCommand(&c.promotion, "promote"); err != nil {
		return err
	}
	c.proxy.switchTo(c.standby.members)
	emit("promote-ms", inMillis(time.Since(start)))
	emit("fenced-ms", c.promotion.PauseSeconds*1000)
	for _, contender := range []*contender{c.holder, c.waiter} {
		renewals, err := contender.renewals()
		if err != nil {
			return err
		}
		c.renewals = append(c.renewals, renewals)
	}
	if err := c.writers.awaitMore(settleWrites); err != nil {
		return err
	}
	emit("pause-ms", inMillis(c.writers.longestPause(start)))
	return nil
}

func (c *cutover) checkAndKillSource() error {
	if _, err := do(c.sourceClient, clientv3.OpPut("late", "")); !errors.Is(err, rpctypes.ErrCorrupt) {
		return errors.Join(errors.New("the fence did not reject a put"), err)
	}
	response, err := do(c.sourceClient, clientv3.OpGet("revision", clientv3.WithRev(c.promotion.SourceRevision)))
	if err != nil {
		return err
	}
	final := response.Get().Header.Revision
	if final != c.promotion.SourceRevision {
		return fmt.Errorf("it reached revision %d, but the promotion ended at %d", final, c.promotion.SourceRevision)
	}
	for _, m := range c.source.members {
		if err := m.process.stop(syscall.SIGKILL); err != nil {
			return err
		}
	}
	return c.writers.awaitMore(5)
}

// checkWrites looks for every acknowledged write on every member and in both watches.
func (c *cutover) checkWrites() error {
	writes := c.writers.stop()
	for _, m := range c.standby.members {
		if err := c.checkStored(m, writes); err != nil {
			return fmt.Errorf("%s: %w", m.name, err)
		}
	}
	for _, write := range writes {
		if _, err := c.watch.await(write.Metadata.ResourceVersion); err != nil {
			return err
		}
		if err := retry(20*time.Millisecond, func() error {
			if _, received := c.apiWatch.Load(write.configMap); !received {
				return fmt.Errorf("the Kubernetes watch missed %+v", write.Metadata)
			}
			return nil
		}); err != nil {
			return err
		}
	}
	emit("acknowledged-writes", float64(len(writes)))
	emit("failed-writes", float64(c.writers.failures))
	return nil
}

// checkStored reads the member directly, because kube-apiserver's watch cache could hide a loss.
func (c *cutover) checkStored(m *member, writes []creation) error {
	client, err := c.standby.connect(m)
	if err != nil {
		return err
	}
	defer client.Close()
	stored := map[string]*mvccpb.KeyValue{}
	end := clientv3.WithRange(clientv3.GetPrefixRangeEnd(configMapPrefix))
	for from, more := configMapPrefix, true; more; {
		page, err := do(client, clientv3.OpGet(from, end, clientv3.WithLimit(pageSize)))
		if err != nil {
			return err
		}
		for _, kv := range page.Get().Kvs {
			stored[string(kv.Key)], from = kv, string(kv.Key)+"\x00"
		}
		more = page.Get().More
	}
	for _, write := range writes {
		kv := stored[configMapPrefix+write.Metadata.Name]
		if kv == nil || kv.ModRevision != write.Metadata.ResourceVersion || !bytes.Contains(kv.Value, []byte(write.Data.Value)) {
			return fmt.Errorf("the acknowledged write %+v is lost; found %v", write.Metadata, kv)
		}
	}
	prefill, err := do(client, clientv3.OpGet(prefillPrefix, clientv3.WithPrefix(), clientv3.WithCountOnly()))
	if err == nil && prefill.Get().Count != c.prefilledKeys {
		return fmt.Errorf("found %d of %d prefilled keys", prefill.Get().Count, c.prefilledKeys)
	}
	return err
}

// checkResourceVersions uses a resource version from etcd twice: it must be accepted once, and then conflict.
func (c *cutover) checkResourceVersions() error {
	if _, err := c.api.update(c.early); err != nil {
		return err
	}
	_, err := c.api.update(c.early)
	if rejection, _ := errors.AsType[httpError](err); rejection.status != http.StatusConflict {
		return errors.Join(errors.New("a stale update did not conflict"), err)
	}
	return nil
}

// checkLock first waits until the new cluster has renewed both sessions.
func (c *cutover) checkLock() error {
	response, err := do(c.client, clientv3.OpGet("cluster"))
	if err != nil {
		return err
	}
	for _, renewals := range c.renewals {
		for renewed := false; !renewed; {
			renewal, alive := <-renewals // The client closes the channel when the TTL has passed.
			if !alive {
				return errors.New("a session was not renewed")
			}
			renewed = renewal.ClusterId == response.Get().Header.ClusterId
		}
	}
	return passLock(c.holder, c.waiter)
}
