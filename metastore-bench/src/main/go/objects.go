package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"
)

// The objects of the capacity scenario imitate the JSON text of a Kubernetes cluster. The replicas of a workload share their
// specification. Each object has its own name, UID and addresses, and each version its own timestamps and container IDs.
const (
	replicas           = 20
	minObjectBytes     = 300
	maxObjectBytes     = 20_000
	minPodBytes        = 4000
	meanObjectBytes    = 9090
	podNodes           = 5000
	containerBytes     = 2500
	podsPerTenObjects  = 7
	managedFieldsEntry = `"k:{\"name\":\"%s\"}":{".":{},"f:args":{},"f:env":{},"f:image":{},"f:imagePullPolicy":{},"f:name":{},` +
		`"f:readinessProbe":{".":{},"f:failureThreshold":{},"f:httpGet":{".":{},"f:path":{},"f:port":{},"f:scheme":{}},` +
		`"f:periodSeconds":{},"f:successThreshold":{},"f:timeoutSeconds":{}},"f:resources":{".":{},"f:limits":{".":{},` +
		`"f:memory":{}},"f:requests":{".":{},"f:cpu":{},"f:memory":{}}},"f:terminationMessagePath":{},"f:volumeMounts":{}},`
)

var words = strings.Fields(`account agent alert api archive audit auth batch billing broker cache catalog checkout collector
	config control cron data delivery edge engine event export feed fraud frontend gateway graph identity index ingest
	inventory ledger log mail media mesh metrics model notify order payment pipeline policy portal pricing profile proxy
	queue ranking report router scheduler search session shard storage stream sync token trace user vault worker`)

var upperWords = strings.Fields(strings.ToUpper(strings.Join(words, " ")))

// text appends the parts of an object. It draws from one generator for all replicas, and from another for this object.
type text struct {
	bytes        []byte
	shared, own  *rand.Rand
	workloadName string
}

func newText(workload, n int) *text {
	t := &text{shared: rand.New(rand.NewPCG(uint64(workload), 1)), own: rand.New(rand.NewPCG(uint64(n), 2))}
	t.workloadName = t.word() + "-" + t.word() + "-" + strconv.Itoa(workload)
	return t
}

func (t *text) add(format string, arguments ...any) {
	t.bytes = fmt.Appendf(t.bytes, format, arguments...)
}

func (t *text) word() string { return words[t.shared.IntN(len(words))] }

func hexDigits(next func() uint64, length int) string {
	digits := make([]byte, length)
	var bits uint64
	for i := range digits {
		if i%16 == 0 {
			bits = next()
		}
		digits[i], bits = "0123456789abcdef"[bits%16], bits/16
	}
	return string(digits)
}

func uid(source *rand.Rand) string {
	d := hexDigits(source.Uint64, 32)
	return d[:8] + "-" + d[8:12] + "-" + d[12:16] + "-" + d[16:20] + "-" + d[20:]
}

func recentTime() string {
	return time.Now().Add(-rand.N(24 * time.Hour)).UTC().Format(time.RFC3339)
}

func isPod(n int) bool { return n/replicas%10 < podsPerTenObjects }

// objectKey returns the key of the numbered object, and its name and namespace.
func objectKey(n int) (key, name, namespace string) {
	workload := n / replicas
	t := newText(workload, n)
	resource := "pods"
	if !isPod(n) {
		resource = []string{"events", "configmaps", "secrets"}[workload%10-podsPerTenObjects]
	}
	name = fmt.Sprintf("%s-%s-%s%02d", t.workloadName, hexDigits(t.shared.Uint64, 10), hexDigits(t.own.Uint64, 3), n%replicas)
	namespace = fmt.Sprintf("team-%03d", workload%499)
	return registryPrefix + resource + "/" + namespace + "/" + name, name, namespace
}

// object returns a new version of the numbered object.
func object(n int) (key, value string) {
	key, name, namespace := objectKey(n)
	t := newText(n/replicas, n)
	size := minObjectBytes + t.shared.IntN(minPodBytes-minObjectBytes)
	if isPod(n) {
		size = minPodBytes + t.shared.IntN(maxObjectBytes-minPodBytes)
	}
	t.bytes = make([]byte, 0, size+containerBytes)
	t.add(`{"metadata":{"name":"%s","namespace":"%s","uid":"%s","creationTimestamp":"%s","labels":{"app":"%s"},`,
		name, namespace, uid(t.own), recentTime(), t.workloadName)
	if isPod(n) {
		t.pod(size)
	}
	// Settings fill the rest, as environment variables do in a pod.
	for len(t.bytes) < size {
		t.setting()
	}
	return key, string(t.bytes[:size])
}

func (t *text) pod(size int) {
	t.add(`"ownerReferences":[{"apiVersion":"apps/v1","kind":"ReplicaSet","name":"%s","uid":"%s","controller":true,`+
		`"blockOwnerDeletion":true}]},"nodeName":"node-%04d","hostIP":"10.0.%d.%d","podIP":"10.%d.%d.%d","conditions":[`,
		t.workloadName, uid(t.shared), t.own.IntN(podNodes), t.own.IntN(20), t.own.IntN(256),
		64+t.own.IntN(64), t.own.IntN(256), t.own.IntN(256))
	for _, condition := range []string{"PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled"} {
		t.add(`{"type":"%s","status":"True","lastProbeTime":null,"lastTransitionTime":"%s"},`, condition, recentTime())
	}
	volume := hexDigits(t.own.Uint64, 5)
	for len(t.bytes)+containerBytes < size {
		name := t.word()
		image := fmt.Sprintf("registry.example/%s/%s:v%d.%d", t.word(), name, t.shared.IntN(5), t.shared.IntN(40))
		t.add(managedFieldsEntry, name)
		t.add(`{"name":"%s","image":"%s","resources":{"limits":{"memory":"%dMi"},"requests":{"cpu":"%dm"}},"volumeMounts":`+
			`[{"name":"kube-api-access-%s","readOnly":true,"mountPath":"/var/run/secrets/kubernetes.io/serviceaccount"}],`+
			`"readinessProbe":{"httpGet":{"path":"/healthz","port":%d,"scheme":"HTTP"},"timeoutSeconds":1,"periodSeconds":10},`+
			`"terminationMessagePath":"/dev/termination-log","imagePullPolicy":"IfNotPresent","env":[`,
			name, image, 64<<t.shared.IntN(6), 50*t.shared.IntN(40), volume, 8000+t.shared.IntN(1000))
		for range 8 {
			t.setting()
		}
		t.add(`]},{"name":"%s","state":{"running":{"startedAt":"%s"}},"ready":true,"restartCount":%d,"image":"%s",`+
			`"imageID":"%s@sha256:%s","containerID":"containerd://%s","started":true},`,
			name, recentTime(), rand.IntN(3), image, image, hexDigits(t.shared.Uint64, 64), hexDigits(rand.Uint64, 64))
	}
}

// setting avoids fmt, because it writes most of the data.
func (t *text) setting() {
	first, second := upperWords[t.shared.IntN(len(words))], upperWords[t.shared.IntN(len(words))]
	for _, part := range [...]string{
		`{"name":"`, first, "_", second, `","value":"`, t.word(), ".", t.word(), ".svc:", strconv.Itoa(1024 + t.shared.IntN(9000)),
		`"},"k:{\"name\":\"`, first, "_", second, `\"}":{".":{},"f:name":{},"f:value":{}},`,
	} {
		t.bytes = append(t.bytes, part...)
	}
}

// nodeLease returns a new version of a node's heartbeat.
func nodeLease(node int) (key, value string) {
	name := fmt.Sprintf("node-%04d", node)
	own := rand.New(rand.NewPCG(uint64(node), 3))
	return registryPrefix + "leases/kube-node-lease/" + name, fmt.Sprintf(
		`{"kind":"Lease","metadata":{"name":"%s","namespace":"kube-node-lease","uid":"%s","ownerReferences":[{"apiVersion":"v1",`+
			`"kind":"Node","name":"%s","uid":"%s"}]},"spec":{"holderIdentity":"%s","leaseDurationSeconds":40,"renewTime":"%s"}}`,
		name, uid(own), name, uid(own), name, time.Now().UTC().Format(time.RFC3339Nano))
}
