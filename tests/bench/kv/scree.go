package main

import (
	"context"
	"errors"
	"os/exec"
	"strconv"
	"sync"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/ports"
)

// connections a client of TiKV opens to a store; each has one stream of batches.
const connections = 4

// cluster is a playground in a process of its own, and its first region as long as that has all keys.
type cluster struct {
	server *launch.Process
	mysql  string // host:port
	pd     *pdclient.Client
	region *kvrpcpb.Context
	conns  []*grpc.ClientConn
	lanes  []*lane
}

// startScree starts a playground of one store.
func startScree(ctx context.Context, binary, dir string, flags ...string) (c *cluster, err error) {
	offset, err := ports.ProcessOffset()
	if err != nil {
		return nil, err
	}
	c = &cluster{}
	args := append([]string{"playground", "--compatibility=mysql", "--data-dir", dir, "--port-offset", strconv.Itoa(offset)}, flags...)
	if c.server, err = launch.Start(exec.Command(binary, args...)); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.stop())
			c = nil
		}
	}()
	endpoints, err := c.server.Ready()
	if err != nil {
		return c, err
	}
	c.mysql = endpoints.MySQL
	return c, c.connect(ctx, endpoints.PD)
}

func (c *cluster) connect(ctx context.Context, pd string) (err error) {
	c.pd, err = pdclient.Connect(ctx, []string{pd}, pdclient.Options{})
	if err != nil {
		return err
	}
	region, leader, err := c.pd.Region(ctx, nil)
	if err != nil {
		return err
	}
	c.region = &kvrpcpb.Context{RegionId: region.Id, RegionEpoch: region.RegionEpoch, Peer: leader}
	store, err := c.pd.Store(ctx, leader.StoreId)
	if err != nil {
		return err
	}
	for range connections {
		conn, err := channel.Dial(store.Address)
		if err != nil {
			return err
		}
		c.conns = append(c.conns, conn)
		l, err := openLane(conn)
		if err != nil {
			return err
		}
		c.lanes = append(c.lanes, l)
	}
	return nil
}

func (c *cluster) stop() error {
	var err error
	for _, conn := range c.conns {
		err = errors.Join(err, conn.Close())
	}
	if c.pd != nil {
		err = errors.Join(err, c.pd.Close())
	}
	return errors.Join(err, c.server.Stop())
}

// unary is a client that makes a call of each request.
func (c *cluster) unary(client int) tikvpb.TikvClient {
	return tikvpb.NewTikvClient(c.conns[client%len(c.conns)])
}

// batched sends a request as TiKV's clients do, among others on one of the streams.
func (c *cluster) batched(ctx context.Context, client int, req *tikvpb.BatchCommandsRequest_Request) (*tikvpb.BatchCommandsResponse_Response, error) {
	return c.lanes[client%len(c.lanes)].call(ctx, req)
}

// laneBatch is how many requests go in one message at the most.
const laneBatch = 128

// lane is a BatchCommands stream with a goroutine for each direction.
type lane struct {
	stream tikvpb.Tikv_BatchCommandsClient
	queue  chan *pending
	broken chan struct{} // closed when err is set

	mu      sync.Mutex
	err     error
	waiting map[uint64]*pending
}

type pending struct {
	req  *tikvpb.BatchCommandsRequest_Request
	resp *tikvpb.BatchCommandsResponse_Response
	done chan struct{}
}

func openLane(conn *grpc.ClientConn) (*lane, error) {
	stream, err := tikvpb.NewTikvClient(conn).BatchCommands(context.Background())
	if err != nil {
		return nil, err
	}
	l := &lane{stream: stream, queue: make(chan *pending, laneBatch), broken: make(chan struct{}), waiting: make(map[uint64]*pending)}
	go l.send()
	go l.receive()
	return l, nil
}

func (l *lane) call(ctx context.Context, req *tikvpb.BatchCommandsRequest_Request) (*tikvpb.BatchCommandsResponse_Response, error) {
	p := &pending{req: req, done: make(chan struct{})}
	select {
	case l.queue <- p:
	case <-l.broken:
		return nil, l.err
	}
	select {
	case <-p.done:
		return p.resp, nil
	case <-l.broken:
		return nil, l.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

func (l *lane) send() {
	for id := uint64(0); ; {
		var batch tikvpb.BatchCommandsRequest
		select {
		case p := <-l.queue:
			l.mu.Lock()
			for more := true; more; {
				id++
				l.waiting[id] = p
				batch.Requests, batch.RequestIds = append(batch.Requests, p.req), append(batch.RequestIds, id)
				if more = len(batch.Requests) < laneBatch && len(l.queue) > 0; more {
					p = <-l.queue
				}
			}
			l.mu.Unlock()
		case <-l.broken:
			return
		}
		if err := l.stream.Send(&batch); err != nil {
			return // receive finds out why
		}
	}
}

func (l *lane) receive() {
	for {
		batch, err := l.stream.Recv()
		if err != nil {
			l.err = err
			close(l.broken)
			return
		}
		l.mu.Lock()
		for i, id := range batch.RequestIds {
			p := l.waiting[id]
			delete(l.waiting, id)
			p.resp = batch.Responses[i]
			close(p.done)
		}
		l.mu.Unlock()
	}
}
