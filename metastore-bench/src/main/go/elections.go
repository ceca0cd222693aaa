package main

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// leaderChange is one way to replace the leader. The phase of the same name measures what clients see of it.
type leaderChange struct {
	name  string
	cause func(leader *member) error
	undo  func(formerLeader *member) error
	// balanced adds clients with all endpoints, so that some calls go to the leader while it stops.
	balanced bool
}

func (r *round) leaderChanges() []leaderChange {
	stop := func(signal syscall.Signal) func(*member) error {
		return func(m *member) error { return m.process.stop(signal) }
	}
	send := func(signal syscall.Signal) func(*member) error {
		return func(m *member) error { return m.process.Signal(signal) }
	}
	start := func(m *member) error { return r.cluster.start(m) }
	return []leaderChange{
		{name: "leader-kill", cause: stop(syscall.SIGKILL), undo: start},
		{name: "leader-freeze", cause: send(syscall.SIGSTOP), undo: send(syscall.SIGCONT)},
		{name: "leader-stop", cause: stop(syscall.SIGTERM), undo: start, balanced: true},
		{name: "move-leader", cause: r.moveLeader, undo: func(*member) error { return nil }},
	}
}

func (r *round) repeatChange(change leaderChange) error {
	var surviving, balanced []*callLog
	for n := range r.count(r.changes) {
		prefix := fmt.Sprintf("/%s/%d/", change.name, n)
		logs, err := r.measureChange(change, prefix)
		if err != nil {
			return fmt.Errorf("change %d: %w", n+1, err)
		}
		surviving, balanced = append(surviving, logs[0]), append(balanced, logs[1:]...)
	}
	emitCalls(change.name, surviving)
	if change.balanced {
		emitCalls(change.name+"-balanced", balanced)
	}
	return nil
}

// measureChange returns the calls of the surviving members' clients, followed by those of the balanced clients, if any.
func (r *round) measureChange(change leaderChange, prefix string) ([]*callLog, error) {
	leader, _, err := r.cluster.findLeader(r.client)
	if err != nil {
		return nil, err
	}
	survivors := r.cluster.without(leader)
	observer, err := r.cluster.connect(survivors[0])
	if err != nil {
		return nil, err
	}
	defer observer.Close()
	before, err := memberStatus(observer)
	if err != nil {
		return nil, err
	}

	logs := []*callLog{newCallLog()}
	if change.balanced {
		logs = append(logs, newCallLog())
	}
	var callers []*caller
	for n := range callersPerGroup * len(logs) {
		log, members := logs[n/callersPerGroup], r.cluster.members
		if n < callersPerGroup {
			members = []*member{survivors[n%len(survivors)]}
		}
		client, err := r.cluster.connect(members...)
		if err != nil {
			return nil, err
		}
		defer client.Close()
		c, err := newCaller(client, fmt.Sprint(prefix, n), log)
		if err != nil {
			return nil, err
		}
		callers = append(callers, c)
	}

	err = callDuring(callers, func() error {
		time.Sleep(r.seconds(1))
		if err := change.cause(leader); err != nil {
			return err
		}
		if err := awaitOtherLeader(observer, before.Leader); err != nil {
			return err
		}
		time.Sleep(r.seconds(1))
		return nil
	})
	if err != nil {
		return nil, err
	}
	if err := change.undo(leader); err != nil {
		return nil, err
	}
	if err := r.cluster.awaitReads([]*member{leader}); err != nil {
		return nil, err
	}
	time.Sleep(r.seconds(1))
	return logs, verifyPuts(observer, prefix, before.Header.Revision, callers)
}

func (r *round) moveLeader(leader *member) error {
	return r.transferLeadership(leader, r.cluster.without(leader)[0])
}

func (r *round) transferLeadership(leader, successor *member) error {
	client, err := r.cluster.connect(leader)
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	target, err := client.Status(ctx, successor.clientURL())
	if err == nil {
		_, err = client.MoveLeader(ctx, target.Header.MemberId)
	}
	return err
}

// memberStatus uses the client's connection, whereas clientv3 opens a new one for each request.
func memberStatus(client *clientv3.Client) (*pb.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTimeout)
	defer cancel()
	return pb.NewMaintenanceClient(client.ActiveConnection()).Status(ctx, &pb.StatusRequest{})
}

func awaitOtherLeader(client *clientv3.Client, formerID uint64) error {
	return retry(50*time.Millisecond, func() error {
		status, err := memberStatus(client)
		if err == nil && (status.Leader == 0 || status.Leader == formerID) {
			return errors.New("no new leader was elected")
		}
		return err
	})
}
