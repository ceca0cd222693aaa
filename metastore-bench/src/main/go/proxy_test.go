package main

import (
	"context"
	"fmt"
	"io"
	"net"
	"sync/atomic"
)

// proxy forwards TCP connections to the members of one cluster in turn.
type proxy struct {
	url   string
	route atomic.Pointer[route]
}

type route struct {
	members []*member
	active  context.Context
	close   context.CancelFunc
}

func startProxy(target *cluster) (*proxy, error) {
	listener, err := target.listen()
	if err != nil {
		return nil, err
	}
	p := &proxy{url: "https://" + listener.Addr().String()}
	p.switchTo(target.members)
	go func() {
		for n := 0; ; n++ {
			client, err := listener.Accept()
			if err != nil {
				target.fail(fmt.Errorf("proxy: %w", err))
				return
			}
			r := p.route.Load()
			go forward(r.active, client, r.members[n%len(r.members)].clientAddress)
		}
	}()
	return p, nil
}

// switchTo sends new connections to the members and closes the existing ones.
func (p *proxy) switchTo(members []*member) {
	active, cancel := context.WithCancel(context.Background())
	if previous := p.route.Swap(&route{members, active, cancel}); previous != nil {
		previous.close()
	}
}

func forward(ctx context.Context, client net.Conn, address string) {
	defer client.Close()
	server, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return
	}
	defer server.Close()
	ctx, cancel := context.WithCancel(ctx)
	pipe := func(to, from net.Conn) {
		_, _ = io.Copy(to, from)
		cancel()
	}
	go pipe(client, server)
	go pipe(server, client)
	<-ctx.Done()
}
