package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"sync"
)

const (
	namespacePath   = "/api/v1/namespaces/default"
	configMapsPath  = namespacePath + "/configmaps"
	configMapPrefix = registryPrefix + "configmaps/default/"
)

// apiServer is a kube-apiserver process, with its default watch cache and compaction.
type apiServer struct {
	*testbed
	url string
}

type configMap struct {
	Metadata struct {
		Name            string `json:"name"`
		ResourceVersion int64  `json:"resourceVersion,string,omitempty"`
	} `json:"metadata"`
	Data struct {
		Value string `json:"value"`
	} `json:"data"`
}

func startAPIServer(t *testbed, program, storeURL string) (*apiServer, error) {
	address, err := t.freeAddress()
	if err != nil {
		return nil, err
	}
	_, port, _ := net.SplitHostPort(address)
	ca, cert, key := t.path(caFile), t.path(certFile), t.path(keyFile)
	if _, err := t.launch("kube-apiserver", program,
		"--etcd-servers="+storeURL, "--etcd-cafile="+ca, "--etcd-certfile="+cert, "--etcd-keyfile="+key,
		"--bind-address="+loopback, "--advertise-address="+loopback, "--secure-port="+port,
		"--client-ca-file="+ca, "--tls-cert-file="+cert, "--tls-private-key-file="+key,
		"--service-account-issuer=https://"+loopback, "--service-account-key-file="+key,
		"--service-account-signing-key-file="+key,
		"--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24"); err != nil {
		return nil, err
	}
	a := &apiServer{t, "https://" + address}
	return a, a.awaitReady()
}

func (a *apiServer) awaitReady() error {
	for _, path := range []string{"/readyz", namespacePath} {
		if err := a.awaitOK(a.url+path, waitTimeout); err != nil {
			return fmt.Errorf("kube-apiserver is not ready: %w", err)
		}
	}
	return nil
}

func (a *apiServer) create(name string) (configMap, error) {
	var object configMap
	object.Metadata.Name = name
	return a.writeNewValue(http.MethodPost, configMapsPath, object)
}

// update succeeds only if the object's resource version is current.
func (a *apiServer) update(object configMap) (configMap, error) {
	return a.writeNewValue(http.MethodPut, configMapsPath+"/"+object.Metadata.Name, object)
}

func (a *apiServer) writeNewValue(method, path string, object configMap) (stored configMap, err error) {
	object.Data.Value = randomLetters(heartbeatBytes)
	body, err := json.Marshal(object)
	if err != nil {
		return stored, err
	}
	if body, err = a.request(method, a.url+path, bytes.NewReader(body)); err != nil {
		return stored, err
	}
	err = json.Unmarshal(body, &stored)
	return stored, err
}

// watch collects the config maps that one watch request receives, as the keys of a map.
// The run fails if the request ends, or if resource versions do not increase.
func (a *apiServer) watch(after int64) (*sync.Map, error) {
	url := a.url + configMapsPath + "?watch=true&timeoutSeconds=86400&resourceVersion=" + strconv.FormatInt(after, 10)
	response, err := (&http.Client{Transport: a.https}).Get(url)
	if err != nil {
		return nil, err
	}
	received := new(sync.Map)
	go func() {
		defer response.Body.Close()
		a.fail(fmt.Errorf("the Kubernetes watch: %w", readEvents(json.NewDecoder(response.Body), after, received)))
	}()
	return received, nil
}

func readEvents(stream *json.Decoder, last int64, received *sync.Map) error {
	for {
		var line json.RawMessage
		if err := stream.Decode(&line); err != nil {
			return err
		}
		var event struct{ Object configMap }
		if json.Unmarshal(line, &event) != nil || event.Object.Metadata.ResourceVersion <= last {
			return fmt.Errorf("received %s after resource version %d", line, last)
		}
		last = event.Object.Metadata.ResourceVersion
		received.Store(event.Object, nil)
	}
}
