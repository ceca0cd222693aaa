package main

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"fmt"
	"io"
	"math/rand"
	"net/http"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
)

func inBase64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

// open sends a POST over HTTP/1.1, or a GET if the body is empty.
func (t *target) open(path, body string) (io.ReadCloser, error) {
	method := http.MethodPost
	if body == "" {
		method = http.MethodGet
	}
	request, err := http.NewRequestWithContext(t.ctx, method, t.url+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	response, err := t.web.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		defer response.Body.Close()
		reason, _ := io.ReadAll(response.Body)
		return nil, httpError{response.StatusCode, reason}
	}
	return response.Body, nil
}

// fetch checks only the length of the response, because parsing it would make the client the bottleneck.
func (t *target) fetch(path, body string, minBytes int) error {
	response, err := t.open(path, body)
	if err != nil {
		return err
	}
	defer response.Close()
	length, err := io.Copy(io.Discard, response)
	if err == nil && length < int64(minBytes) {
		err = fmt.Errorf("%s returned %d bytes, fewer than %d", path, length, minBytes)
	}
	return err
}

// gatewayRows use the JSON API, as APISIX and Patroni do.
func (t *target) gatewayRows() ([]row, error) {
	const keys, size, watchers = 2000, 1000, 20
	key := func(n int) string { return fmt.Sprintf("/routes/%06d", n) }
	value := randomLetters(size)
	encoded := inBase64(value)
	all := fmt.Sprintf(`{"key":"%s","range_end":"%s"}`, inBase64("/routes/"), inBase64("/routes0"))
	get := func(int) error {
		return t.fetch("/v3/kv/range", fmt.Sprintf(`{"key":"%s"}`, inBase64(key(rand.Intn(keys)))), len(encoded))
	}
	put := func(key string) error {
		return t.fetch("/v3/kv/put", fmt.Sprintf(`{"key":"%s","value":"%s"}`, inBase64(key), encoded), 1)
	}
	// The streams stay open until the group ends, on a key that no other row writes.
	const watched = "/watched"
	streams := make([]*bufio.Reader, watchers)
	for i := range streams {
		stream, err := t.open("/v3/watch", fmt.Sprintf(`{"create_request":{"key":"%s"}}`, inBase64(watched)))
		if err != nil {
			return nil, err
		}
		streams[i] = bufio.NewReader(stream)
		if err := expectLine(streams[i], `"created"`); err != nil {
			return nil, err
		}
	}
	notify := func(int) error {
		err := put(watched)
		for i := 0; i < watchers && err == nil; i++ {
			err = expectLine(streams[i], encoded)
		}
		return err
	}
	return []row{
		{"json-get", 8, get},
		{"json-put", 8, func(int) error { return put(key(rand.Intn(keys))) }},
		{"json-list", 2, func(int) error { return t.fetch("/v3/kv/range", all, keys*len(encoded)) }},
		{"json-20-watches", 1, notify},
	}, t.putAll(keys, key, value)
}

func expectLine(stream *bufio.Reader, text string) error {
	line, err := stream.ReadBytes('\n')
	if err == nil && !bytes.Contains(line, []byte(text)) {
		err = fmt.Errorf("a watch received %.200s", line)
	}
	return err
}

// probeRows are the calls of monitoring and of short-lived clients, on an empty member.
func (t *target) probeRows() ([]row, error) {
	connect := func(int) error {
		client, err := clientv3.New(clientv3.Config{Endpoints: []string{t.url}, Logger: t.client.GetLogger()})
		if err != nil {
			return err
		}
		defer client.Close()
		return errorOf(client.Get(t.ctx, "absent"))
	}
	return []row{
		{"metrics", 1, func(int) error { return t.fetch("/metrics", "", 1) }},
		{"readyz", 1, func(int) error { return t.fetch("/readyz", "", 1) }},
		{"status", 1, func(int) error { return errorOf(t.client.Status(t.ctx, t.url)) }},
		{"connect", 4, connect},
	}, nil
}
