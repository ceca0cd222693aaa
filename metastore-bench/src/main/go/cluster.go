package main

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	clusterSize = 3
	loopback    = "127.0.0.1"
)

// cluster runs the member processes, with the flags that kubeadm sets.
type cluster struct {
	command []string
	dir     string
	tls     *tls.Config
	members [clusterSize]*member
	crashes chan error // receives the first unexpected exit

	mu     sync.Mutex // orders start and close
	closed bool
}

type member struct {
	name, clientAddress, peerAddress string
	process                          *process
}

type process struct {
	*os.Process
	stopping atomic.Bool
	exited   chan struct{}
}

func newCluster(command []string, parent string, firstPort int) (*cluster, error) {
	var addresses [2 * clusterSize]string
	for i := range addresses {
		addresses[i] = net.JoinHostPort(loopback, strconv.Itoa(firstPort+i))
		listener, err := net.Listen("tcp", addresses[i])
		if err != nil {
			return nil, fmt.Errorf("%w; choose another --port", err)
		}
		listener.Close()
	}
	dir, err := os.MkdirTemp(parent, "production-")
	if err != nil {
		return nil, err
	}
	c := &cluster{command: command, dir: dir, crashes: make(chan error, 1)}
	for i := range c.members {
		c.members[i] = &member{name: "m" + strconv.Itoa(i), clientAddress: addresses[i], peerAddress: addresses[clusterSize+i]}
	}
	if c.tls, err = createCertificates(dir); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func (m *member) clientURL() string { return "https://" + m.clientAddress }

func (m *member) peerURL() string { return "https://" + m.peerAddress }

func (c *cluster) path(name string) string { return filepath.Join(c.dir, name) }

func (c *cluster) flags(m *member) []string {
	var initial []string
	for _, peer := range c.members {
		initial = append(initial, peer.name+"="+peer.peerURL())
	}
	return append([]string{
		"--name=" + m.name,
		"--data-dir=" + c.path(m.name),
		"--listen-client-urls=" + m.clientURL(),
		"--advertise-client-urls=" + m.clientURL(),
		"--listen-peer-urls=" + m.peerURL(),
		"--initial-advertise-peer-urls=" + m.peerURL(),
		"--initial-cluster=" + strings.Join(initial, ","),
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
	for _, m := range members {
		if err := c.launch(m); err != nil {
			return err
		}
	}
	for _, m := range members {
		if err := retry(20*time.Millisecond, func() error { return c.probe(m) }); err != nil {
			return fmt.Errorf("%s is not ready: %w", m.name, err)
		}
	}
	return nil
}

func (c *cluster) launch(m *member) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return errors.New("the cluster is closed")
	}
	log, err := os.OpenFile(c.path(m.name+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()
	cmd := exec.Command(c.command[0], c.flags(m)...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return err
	}
	p := &process{Process: cmd.Process, exited: make(chan struct{})}
	m.process = p
	go func() {
		defer close(p.exited)
		_ = cmd.Wait() // ProcessState holds the outcome.
		if !p.stopping.Load() {
			select {
			case c.crashes <- fmt.Errorf("%s exited unexpectedly: %s", m.name, cmd.ProcessState):
			default:
			}
		}
	}()
	return nil
}

func (m *member) stop(signal syscall.Signal) error {
	m.process.stopping.Store(true)
	if err := m.process.Signal(signal); err != nil {
		return err
	}
	select {
	case <-m.process.exited:
		return nil
	case <-time.After(waitTimeout):
		return fmt.Errorf("%s did not exit within %s", m.name, waitTimeout)
	}
}

func (c *cluster) connect(members ...*member) (*clientv3.Client, error) {
	config := clientv3.Config{TLS: c.tls, Logger: zap.NewNop()}
	for _, m := range members {
		config.Endpoints = append(config.Endpoints, m.clientURL())
	}
	return clientv3.New(config)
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

func (c *cluster) logTails() string {
	var tails []string
	for _, m := range c.members {
		if log, err := os.ReadFile(c.path(m.name + ".log")); err == nil {
			lines := strings.Split(strings.TrimSpace(string(log)), "\n")
			for _, line := range lines[max(0, len(lines)-10):] {
				tails = append(tails, m.name+": "+line)
			}
		}
	}
	return strings.Join(tails, "\n")
}

// close kills the members and deletes their files.
func (c *cluster) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	for _, m := range c.members {
		if m.process != nil {
			_ = m.stop(syscall.SIGKILL) // The member may have exited already.
		}
	}
	if err := os.RemoveAll(c.dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
}
