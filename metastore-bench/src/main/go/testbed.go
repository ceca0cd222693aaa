package main

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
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

const loopback = "127.0.0.1"

// testbed owns the temporary directory, the certificates, the ports and the processes of a run.
type testbed struct {
	dir      string
	tls      *tls.Config
	https    *http.Transport
	nextPort int
	failures chan error // receives the first failure in the background, which ends the run

	mu        sync.Mutex // orders launch and close
	processes []*process
	closed    bool
}

type process struct {
	*os.Process
	name      string
	succeeded bool // valid once it has exited
	stopping  atomic.Bool
	exited    chan struct{}
}

func newTestbed(parent string, firstPort int) (*testbed, error) {
	parent, err := filepath.Abs(parent)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(parent, "production-")
	if err != nil {
		return nil, err
	}
	t := &testbed{dir: dir, nextPort: firstPort, failures: make(chan error, 1)}
	if t.tls, err = createCertificates(dir); err != nil {
		t.close()
		return nil, err
	}
	t.https = &http.Transport{TLSClientConfig: t.tls.Clone(), ForceAttemptHTTP2: true}
	return t, nil
}

func (t *testbed) path(name string) string { return filepath.Join(t.dir, name) }

// listen opens the next port.
func (t *testbed) listen() (net.Listener, error) {
	listener, err := net.Listen("tcp", net.JoinHostPort(loopback, strconv.Itoa(t.nextPort)))
	if err != nil {
		return nil, fmt.Errorf("%w; choose another --port", err)
	}
	t.nextPort++
	return listener, nil
}

// freeAddress returns the address of the next port, for another process to listen on.
func (t *testbed) freeAddress() (string, error) {
	listener, err := t.listen()
	if err != nil {
		return "", err
	}
	return listener.Addr().String(), listener.Close()
}

func (t *testbed) fail(err error) {
	select {
	case t.failures <- err:
	default:
	}
}

// launch starts a server. The run fails if it exits before it is stopped.
func (t *testbed) launch(name, program string, arguments ...string) (*process, error) {
	return t.spawn(name, false, program, arguments)
}

// runTool waits for a program that must succeed.
func (t *testbed) runTool(name string, timeout time.Duration, program string, arguments ...string) error {
	p, err := t.spawn(name, true, program, arguments)
	if err != nil {
		return err
	}
	select {
	case <-p.exited:
		if !p.succeeded {
			return fmt.Errorf("%s failed", name)
		}
		return nil
	case <-time.After(timeout):
		return fmt.Errorf("%s did not finish within %s", name, timeout)
	}
}

func (t *testbed) spawn(name string, mayExit bool, program string, arguments []string) (*process, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return nil, errors.New("the run has ended")
	}
	log, err := os.OpenFile(t.path(name+".log"), os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	defer log.Close()
	cmd := exec.Command(program, arguments...)
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	p := &process{Process: cmd.Process, name: name, exited: make(chan struct{})}
	t.processes = append(t.processes, p)
	go func() {
		defer close(p.exited)
		p.succeeded = cmd.Wait() == nil
		if !mayExit && !p.stopping.Load() {
			t.fail(fmt.Errorf("%s exited unexpectedly: %s", name, cmd.ProcessState))
		}
	}()
	return p, nil
}

func (p *process) stop(signal syscall.Signal) error {
	p.stopping.Store(true)
	if err := p.Signal(signal); err != nil {
		return err
	}
	select {
	case <-p.exited:
		return nil
	case <-time.After(waitTimeout):
		return fmt.Errorf("%s did not exit within %s", p.name, waitTimeout)
	}
}

func (t *testbed) dial(urls ...string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{Endpoints: urls, TLS: t.tls, Logger: zap.NewNop()})
}

type httpError struct {
	status int
	body   []byte
}

func (e httpError) Error() string { return fmt.Sprintf("HTTP %d: %s", e.status, e.body) }

// request returns the body of a successful response, and an httpError for any other response.
func (t *testbed) request(method, url string, jsonBody io.Reader) ([]byte, error) {
	request, err := http.NewRequest(method, url, jsonBody)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := (&http.Client{Transport: t.https, Timeout: requestTimeout}).Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode >= http.StatusMultipleChoices {
		err = httpError{response.StatusCode, body}
	}
	return body, err
}

// awaitOK polls the URL until a request succeeds.
func (t *testbed) awaitOK(url string, timeout time.Duration) error {
	return retryFor(timeout, 250*time.Millisecond, func() error {
		_, err := t.request(http.MethodGet, url, nil)
		return err
	})
}

func (t *testbed) logTails() string {
	var tails []string
	files, _ := os.ReadDir(t.dir)
	for _, file := range files {
		if name, isLog := strings.CutSuffix(file.Name(), ".log"); isLog {
			log, _ := os.ReadFile(t.path(file.Name()))
			lines := strings.Split(strings.TrimSpace(string(log)), "\n")
			for _, line := range lines[max(0, len(lines)-10):] {
				tails = append(tails, name+": "+line)
			}
		}
	}
	return strings.Join(tails, "\n")
}

// close kills the processes and deletes their files.
func (t *testbed) close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closed = true
	for _, p := range t.processes {
		_ = p.stop(syscall.SIGKILL) // The process may have exited already.
	}
	if err := os.RemoveAll(t.dir); err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
}
