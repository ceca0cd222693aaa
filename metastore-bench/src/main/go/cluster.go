package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// cluster runs the member processes, with the flags that kubeadm sets.
type cluster struct {
	*testbed
	command []string
	members []*member
	// dataTimeout bounds the steps that take longer with more data, such as the start of a member.
	dataTimeout time.Duration
	// cgroup is the directory of the cgroup that holds the members, or empty.
	cgroup string
}

type member struct {
	name, clientAddress, peerAddress string
	process                          *process
	joins                            bool     // whether it was added to the running cluster
	prefix                           []string // a program that runs the server, with its options
}

func newCluster(t *testbed, namePrefix string, size int, command []string) (c *cluster, err error) {
	addresses := make([]string, 2*size)
	for i := range addresses {
		if addresses[i], err = t.freeAddress(); err != nil {
			return nil, err
		}
	}
	c = &cluster{testbed: t, command: command, dataTimeout: waitTimeout, members: make([]*member, size)}
	for i := range c.members {
		c.members[i] = &member{name: namePrefix + strconv.Itoa(i), clientAddress: addresses[i], peerAddress: addresses[size+i]}
	}
	return c, nil
}

func (m *member) clientURL() string { return "https://" + m.clientAddress }

func (m *member) peerURL() string { return "https://" + m.peerAddress }

func clientURLs(members []*member) (urls []string) {
	for _, m := range members {
		urls = append(urls, m.clientURL())
	}
	return urls
}

func (c *cluster) flags(m *member) []string {
	var initial []string
	for _, peer := range c.members {
		initial = append(initial, peer.name+"="+peer.peerURL())
	}
	state := "new"
	if m.joins {
		state = "existing"
	}
	return append([]string{
		"--name=" + m.name,
		"--data-dir=" + c.path(m.name),
		"--listen-client-urls=" + m.clientURL(),
		"--advertise-client-urls=" + m.clientURL(),
		"--listen-peer-urls=" + m.peerURL(),
		"--initial-advertise-peer-urls=" + m.peerURL(),
		"--initial-cluster=" + strings.Join(initial, ","),
		"--initial-cluster-state=" + state,
		"--snapshot-count=10000",
		"--watch-progress-notify-interval=5s",
		"--cert-file=" + c.path(certFile),
		"--key-file=" + c.path(keyFile),
		"--trusted-ca-file=" + c.path(caFile),
		"--client-cert-auth",
		"--peer-cert-file=" + c.path(certFile),
		"--peer-key-file=" + c.path(keyFile),
		"--peer-trusted-ca-file=" + c.path(caFile),
		"--peer-client-cert-auth",
	}, c.command[1:]...)
}

// start launches the members together and waits until each serves a read.
func (c *cluster) start(members ...*member) error {
	if err := c.launchMembers(members); err != nil {
		return err
	}
	return c.awaitReads(members)
}

func (c *cluster) launchMembers(members []*member) (err error) {
	for _, m := range members {
		command := slices.Concat(m.prefix, c.command[:1], c.flags(m))
		if m.process, err = c.launch(m.name, command[0], command[1:]...); err != nil {
			return err
		}
		if c.cgroup != "" {
			if err := joinCgroup(c.cgroup, m.process.Pid); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c *cluster) awaitReads(members []*member) error {
	for _, m := range members {
		if err := retryFor(c.dataTimeout, 20*time.Millisecond, func() error { return c.probe(m) }); err != nil {
			return fmt.Errorf("%s is not ready: %w", m.name, err)
		}
	}
	return nil
}

func (c *cluster) connect(members ...*member) (*clientv3.Client, error) {
	return c.dial(clientURLs(members)...)
}

// probe makes a linearizable read on a new connection. It checks the port first, to avoid gRPC's reconnect backoff.
func (c *cluster) probe(m *member) error {
	socket, err := net.DialTimeout("tcp", m.clientAddress, requestTimeout)
	if err != nil {
		return err
	}
	socket.Close()
	client, err := c.connect(m)
	if err != nil {
		return err
	}
	defer client.Close()
	_, err = do(client, clientv3.OpGet("ready"))
	return err
}

// findLeader returns the same member twice for a cluster of one.
func (c *cluster) findLeader(client *clientv3.Client) (leader, follower *member, err error) {
	err = retry(100*time.Millisecond, func() error {
		ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
		defer cancel()
		for i, m := range c.members {
			status, err := client.Status(ctx, m.clientURL())
			if err != nil {
				return err
			}
			if status.Leader == status.Header.MemberId {
				leader, follower = m, c.members[(i+1)%len(c.members)]
				return nil
			}
		}
		return errors.New("no member is the leader")
	})
	return leader, follower, err
}
