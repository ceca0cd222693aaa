package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

const (
	tooMany  = "too many requests"
	megabyte = 1_000_000
)

// The limits of docs/operations/sizing.md and limits.md. Each requires the number that the manual states.
var limits = map[string]limit{
	"watch-streams": watchStreams, "watches": watches, "keep-alive-streams": keepAliveStreams, "waiting-locks": waitingLocks,
	"open-calls": openCalls, "large-requests": largeRequests, "large-responses": largeResponses, "gateway-watches": gatewayWatches,
	"leases": leases, "roles": roles, "tokens": tokens, "wrong-passwords": wrongPasswords, "canceled-calls": canceledCalls,
	"connections": connections, "together": together,
}

// fill repeats f until the member refuses it with the text, which must not happen before the promised number.
func fill(promised, goroutines int, refusal string, f func(i int) error) string {
	served, err := repeat(4*promised, goroutines, f)
	require(err != nil && strings.Contains(err.Error(), refusal), "after %d, expected %q, got %v", served, refusal, err)
	require(served >= promised, "refused after %d, but the manual promises %d", served, promised)
	return fmt.Sprint("refused after ", served)
}

func createWatch(stream pb.Watch_WatchClient, i int) error {
	create := &pb.WatchCreateRequest{Key: fmt.Appendf(nil, "/services/instances/%08d", i)}
	_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: create}}) // Recv has the error
	response, err := stream.Recv()
	if err == nil && response.Canceled {
		return errors.New(response.CancelReason)
	}
	return err
}

func watchStreams(ctx context.Context, greedy *clientv3.Client) string {
	result := fill(4_000, 16, "too many", func(i int) error {
		return createWatch(must(pb.NewWatchClient(greedy.ActiveConnection()).Watch(ctx)), i)
	})
	stillServed(ctx, greedy)
	must(greedy.KeepAliveOnce(ctx, must(greedy.Grant(ctx, 5)).ID))
	return result
}

func watches(ctx context.Context, greedy *clientv3.Client) string {
	stream := must(pb.NewWatchClient(greedy.ActiveConnection()).Watch(ctx))
	result := fill(38_000, 1, "too many watches", func(i int) error { return createWatch(stream, i) })
	stillServed(ctx, greedy)
	return result
}

// keepAliveStreams leaks a stream with each renewal, as jetcd 0.7.6 does. The member ends the idle ones and refuses none.
func keepAliveStreams(ctx context.Context, greedy *clientv3.Client) string {
	lease := must(greedy.Grant(ctx, 5)).ID
	var ended atomic.Int64
	renewals := must(repeat(25_000, 16, func(int) error {
		stream := must(pb.NewLeaseClient(greedy.ActiveConnection()).LeaseKeepAlive(ctx))
		_ = stream.Send(&pb.LeaseKeepAliveRequest{ID: int64(lease)}) // Recv has the error
		_, err := stream.Recv()
		go func() {
			_, _ = stream.Recv()
			ended.Add(1)
		}()
		return err
	}))
	stillServed(ctx, greedy)
	open := renewals - int(ended.Load())
	require(open >= 1_500 && open < 2_000, "%d streams are open, but the manual promises about 1,500", open)
	return fmt.Sprintf("%d renewals served, %d streams open", renewals, open)
}

func waitingLocks(ctx context.Context, greedy *clientv3.Client) string {
	locks := v3lockpb.NewLockClient(greedy.ActiveConnection())
	var refusal atomic.Pointer[error]
	result := fill(1_100, 1, tooMany, func(i int) error {
		request := &v3lockpb.LockRequest{Name: []byte("contended"), Lease: int64(must(greedy.Grant(ctx, 30)).ID)}
		go func() {
			if _, err := locks.Lock(ctx, request); err != nil {
				refusal.Store(&err)
			}
		}()
		if err := refusal.Load(); err != nil {
			return *err
		}
		return nil
	})
	stillServed(ctx, greedy)
	return result
}

// flood runs f on many goroutines at once. The only failure may be a refusal.
func flood(calls, goroutines int, f func(i int) error) string {
	var refused atomic.Int64
	must(repeat(calls, goroutines, func(i int) error {
		err := f(i)
		if err != nil && strings.Contains(err.Error(), tooMany) {
			refused.Add(1)
			return nil
		}
		return err
	}))
	return fmt.Sprintf("%d of %d refused", refused.Load(), calls)
}

func put(ctx context.Context, client *clientv3.Client, key string, bytes int) error {
	_, err := client.Put(ctx, key, strings.Repeat("v", bytes))
	return err
}

func openCalls(ctx context.Context, greedy *clientv3.Client) string {
	puts := flood(30_000, 3_000, func(i int) error { return put(ctx, greedy, fmt.Sprint("flood/", i%100), 100) })
	logins := flood(3_000, 3_000, func(int) error { _, err := greedy.Authenticate(ctx, "root", "root"); return err })
	return fmt.Sprintf("puts: %s, logins: %s", puts, logins)
}

func largeRequests(ctx context.Context, greedy *clientv3.Client) string {
	require(put(ctx, greedy, "large", 2*megabyte) != nil, "an oversized request was served")
	return flood(300, 300, func(i int) error { return put(ctx, greedy, fmt.Sprint("flood/", i%10), megabyte/4) })
}

func largeResponses(ctx context.Context, greedy *clientv3.Client) string {
	must(repeat(40, 2, func(i int) error { return put(ctx, greedy, fmt.Sprintf("large/%02d", i), megabyte) }))
	_, err := greedy.Get(ctx, "large/", clientv3.WithPrefix())
	require(err != nil && strings.Contains(err.Error(), "larger than max"), "an oversized response: %v", err)
	result := flood(32, 32, func(int) error {
		_, err := greedy.Get(ctx, "large/", clientv3.WithPrefix(), clientv3.WithLimit(20))
		return err
	})
	events := greedy.Watch(ctx, "large/", clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithCreatedNotify())
	<-events
	must(greedy.Delete(ctx, "large/", clientv3.WithPrefix()))
	require((<-events).Canceled, "an oversized revision did not cancel its watch")
	return result
}

// gatewayWatches holds as many watches as one HTTP/2 connection may, as a reverse proxy would.
func gatewayWatches(ctx context.Context, greedy *clientv3.Client) string {
	token := must(greedy.Authenticate(ctx, "root", "root")).Token
	// The gateway rejects a client certificate with a common name.
	config := tlsConfig().Clone()
	config.GetClientCertificate = nil
	config.Certificates = []tls.Certificate{must(tls.LoadX509KeyPair("proxy.crt", "proxy.key"))}
	web := &http.Client{Transport: &http.Transport{
		TLSClientConfig: config, ForceAttemptHTTP2: true, MaxConnsPerHost: 1,
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return dialFrom(sharedAddress)(ctx, address)
		},
	}}
	post := func(path, body string) io.ReadCloser {
		request := must(http.NewRequestWithContext(ctx, http.MethodPost, "https://"+os.Args[1]+path, strings.NewReader(body)))
		request.Header.Set("Authorization", token)
		response := must(web.Do(request))
		require(response.StatusCode == http.StatusOK && response.ProtoMajor == 2, "%s: %s %s", path, response.Proto, response.Status)
		return response.Body
	}
	for range 1_000 {
		post("/v3/watch", `{"create_request":{"key":"aw=="}}`)
	}
	check(post("/v3/kv/put", `{"key":"aw=="}`).Close())
	return "1,000 watches and a put served"
}

func leases(ctx context.Context, greedy *clientv3.Client) string {
	return whileFullOfLeases(ctx, greedy, func() { check(put(ctx, greedy, "greedy", 1)) })
}

func whileFullOfLeases(ctx context.Context, greedy *clientv3.Client, action func()) string {
	var lock sync.Mutex
	var granted []clientv3.LeaseID
	result := fill(27_000, 200, "too many leases", func(int) error {
		lease, err := greedy.Grant(ctx, 3600)
		if err == nil {
			lock.Lock()
			defer lock.Unlock()
			granted = append(granted, lease.ID)
		}
		return err
	})
	action()
	must(repeat(len(granted), 200, func(i int) error { _, err := greedy.Revoke(ctx, granted[i]); return err }))
	return result
}

// roles uses long names, because every change of a role makes the other clients log in again.
func roles(ctx context.Context, greedy *clientv3.Client) string {
	name := func(i int) string { return fmt.Sprint(i, strings.Repeat("r", 50_000)) }
	added, err := repeat(1_000, 1, func(i int) error { _, err := greedy.RoleAdd(ctx, name(i)); return err })
	require(err != nil && strings.Contains(err.Error(), "--memory-budget"), "after %d roles: %v", added, err)
	stillServed(ctx, greedy)
	must(repeat(added, 1, func(i int) error { _, err := greedy.RoleDelete(ctx, name(i)); return err }))
	return fmt.Sprint("refused after ", added, " roles of 50 KB")
}

// tokens logs in as often as a script that runs etcdctl in a loop, so that the member drops the oldest tokens.
func tokens(ctx context.Context, greedy *clientv3.Client) string {
	logins := must(repeat(16_000, 4, func(int) error { _, err := greedy.Authenticate(ctx, "root", "root"); return err }))
	stillServed(ctx, greedy)
	return fmt.Sprint(logins, " logins served")
}

// wrongPasswords is a client whose password is out of date.
func wrongPasswords(ctx context.Context, greedy *clientv3.Client) string {
	for range 200 {
		_, err := greedy.Authenticate(ctx, "app", "outdated")
		require(err != nil && strings.Contains(err.Error(), "authentication failed"), "a wrong password: %v", err)
	}
	return "200 logins failed"
}

// canceledCalls uses KeepAliveOnce, which cancels its stream after the response. The connection must survive.
func canceledCalls(ctx context.Context, greedy *clientv3.Client) string {
	stream := must(pb.NewWatchClient(greedy.ActiveConnection()).Watch(ctx))
	lease := must(greedy.Grant(ctx, 30)).ID
	start := time.Now()
	renewals := must(repeat(45_000, 64, func(int) error { _, err := greedy.KeepAliveOnce(ctx, lease); return err }))
	check(createWatch(stream, 0))
	return fmt.Sprintf("%d renewals served in %.0f s", renewals, time.Since(start).Seconds())
}

// connections is a program that creates clients and never closes them.
func connections(ctx context.Context, _ *clientv3.Client) string {
	from := func(source net.IP) func(int) error {
		return func(int) error {
			connection := must(grpc.NewClient("passthrough:"+os.Args[1],
				grpc.WithContextDialer(dialFrom(source)), grpc.WithTransportCredentials(credentials.NewTLS(tlsConfig()))))
			context.AfterFunc(ctx, func() { _ = connection.Close() })
			call, cancel := context.WithTimeout(ctx, 10*time.Second)
			defer cancel()
			_, err := pb.NewAuthClient(connection).Authenticate(call, &pb.AuthenticateRequest{Name: "root", Password: "root"})
			return err
		}
	}
	oneAddress := fill(990, 4, "Unavailable", from(sharedAddress))
	return fmt.Sprintf("one address: %s, further ones: %s", oneAddress, fill(1_800, 4, "DeadlineExceeded", from(exemptAddress)))
}

// together holds the most streams of each kind and the most leases at once, and then floods the member.
func together(ctx context.Context, greedy *clientv3.Client) string {
	results := []string{watchStreams(ctx, greedy), keepAliveStreams(ctx, greedy)}
	whileFullOfLeases(ctx, greedy, func() {
		results = append(results, largeResponses(ctx, connect("root")), openCalls(ctx, greedy))
	})
	return strings.Join(results, "; ")
}
