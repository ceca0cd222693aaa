package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	registryPrefix = "/registry/"
	podPrefix      = registryPrefix + "pods/"
	endMarker      = registryPrefix + "end"
	namespaces     = 50
	nodes          = 1000
	heartbeatBytes = 500
	pageSize       = 500
	requestTimeout = 20 * time.Second
)

// registry makes requests like those of a Kubernetes API server, and checks the responses.
type registry struct {
	client   *clientv3.Client
	pods     int
	podBytes int
	// incomplete lets a read find no pod.
	incomplete bool
}

// do cancels the request after requestTimeout. It sends no gRPC deadline.
func do(client *clientv3.Client, op clientv3.Op) (clientv3.OpResponse, error) {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	timer := time.AfterFunc(requestTimeout, cancel)
	defer timer.Stop()
	response, err := client.Do(ctx, op)
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("no response within %s", requestTimeout)
	}
	return response, err
}

func namespacePrefix(n int) string { return fmt.Sprintf("%sns%02d/", podPrefix, n%namespaces) }

func podKey(n int) string { return fmt.Sprintf("%spod-%06d", namespacePrefix(n), n) }

func randomLetters(length int) string {
	const alphabet = "abcdefghijklmnopqrstuvwxyz"
	letters := make([]byte, length)
	for i := range letters {
		letters[i] = alphabet[rand.Intn(len(alphabet))]
	}
	return string(letters)
}

func (r registry) create(n int) error {
	_, err := do(r.client, clientv3.OpPut(podKey(n), randomLetters(r.podBytes)))
	return err
}

// updateOp is a transaction whose guard always holds. Every fifth one writes a pod, and the rest write node heartbeats.
func (r registry) updateOp(n int) clientv3.Op {
	key, size := fmt.Sprintf("%sleases/node-%04d", registryPrefix, n%nodes), heartbeatBytes
	if n%5 == 0 {
		key, size = podKey(rand.Intn(r.pods)), r.podBytes
	}
	return guardedPut(key, randomLetters(size))
}

func guardedPut(key, value string) clientv3.Op {
	return clientv3.OpTxn(
		[]clientv3.Cmp{clientv3.Compare(clientv3.ModRevision(key), ">", -1)},
		[]clientv3.Op{clientv3.OpPut(key, value)},
		[]clientv3.Op{clientv3.OpGet(key)})
}

func (r registry) update(n int) error {
	response, err := do(r.client, r.updateOp(n))
	if err == nil && !response.Txn().Succeeded {
		return fmt.Errorf("the guard of update %d failed", n)
	}
	return err
}

func (r registry) read(int) error {
	key := podKey(rand.Intn(r.pods))
	response, err := do(r.client, clientv3.OpGet(key))
	if err != nil {
		return err
	}
	if kvs := response.Get().Kvs; (len(kvs) == 0 && !r.incomplete) || (len(kvs) > 0 && len(kvs[0].Value) != r.podBytes) {
		return fmt.Errorf("%s is missing or has the wrong size", key)
	}
	return nil
}

func (r registry) listPods() error {
	from, end, listed := podPrefix, clientv3.GetPrefixRangeEnd(podPrefix), 0
	for listed <= r.pods {
		response, err := do(r.client, clientv3.OpGet(from, clientv3.WithRange(end), clientv3.WithLimit(pageSize)))
		if err != nil {
			return err
		}
		page := response.Get()
		listed += len(page.Kvs)
		if !page.More || len(page.Kvs) == 0 {
			break
		}
		from = string(page.Kvs[len(page.Kvs)-1].Key) + "\x00"
	}
	return r.requireAll(listed)
}

// whileWatching runs the action beside a watch on each member. The run fails if a watch misses a write.
func (c *cluster) whileWatching(members []*member, writer *clientv3.Client, action func() error) error {
	var finished atomic.Int64
	for _, m := range members {
		client, err := c.connect(m)
		if err != nil {
			return err
		}
		defer client.Close()
		go func() {
			if err := watchUntil(client, endMarker); err == nil {
				finished.Add(1)
			} else if client.Ctx().Err() == nil {
				c.fail(fmt.Errorf("the watch on %s: %w", m.name, err))
			}
		}()
	}
	if err := action(); err != nil {
		return err
	}
	// The marker is written repeatedly, because on a slow machine a watch may not have been created yet.
	return retry(20*time.Millisecond, func() error {
		if int(finished.Load()) == len(members) {
			return nil
		}
		return errors.Join(errors.New("a watch did not receive the last write"), errorOf(do(writer, clientv3.OpPut(endMarker, ""))))
	})
}

// watchUntil watches the registry until the key is written. Each write is one event, so revisions must be consecutive.
func watchUntil(client *clientv3.Client, key string) error {
	var last int64
	for response := range client.Watch(context.Background(), registryPrefix, clientv3.WithPrefix(), clientv3.WithPrevKV()) {
		if err := response.Err(); err != nil {
			return err
		}
		for _, event := range response.Events {
			if last != 0 && event.Kv.ModRevision != last+1 {
				return fmt.Errorf("a watch received revision %d after %d", event.Kv.ModRevision, last)
			}
			if string(event.Kv.Key) == key {
				return nil
			}
			last = event.Kv.ModRevision
		}
	}
	return errors.New("a watch closed early")
}
