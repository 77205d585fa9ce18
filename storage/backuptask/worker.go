package backuptask

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/net/channel"
	"github.com/scree-db/scree/internal/net/pdclient"
)

// Cluster is how a coordinator finds and reaches the stores.
type Cluster struct {
	PD    *pdclient.Client
	Conns *channel.Pool
}

// IsPrivate reports whether the connections to stores may carry credentials: they use TLS, or none of them leaves the machine.
func (c *Cluster) IsPrivate(stores []*metapb.Store) bool {
	return c.Conns.TLS != nil || !slices.ContainsFunc(stores, func(s *metapb.Store) bool { return !IsLoopback(s.Address) })
}

// IsLoopback reports whether a host:port is reachable from its own machine only.
func IsLoopback(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	return err == nil && (host == "localhost" || net.ParseIP(host).IsLoopback())
}

// Worker runs tasks in one store. It is safe for concurrent use.
type Worker struct{ Conn grpc.ClientConnInterface }

func (w Worker) start(ctx context.Context, o order) (grpc.ClientStream, error) {
	stream, err := w.Conn.NewStream(ctx, &streamDesc, "/"+service+"/"+method)
	if err != nil {
		return nil, err
	}
	// After io.EOF, receiving returns the actual error.
	if err := channel.SendFrame(stream, o, nil); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	return stream, nil
}

// errProtocol means that a store has sent a message that does not fit the order.
var errProtocol = errors.New("unexpected message from the store")

// Probe asks the store what it can do. a may be nil.
func (w Worker) Probe(ctx context.Context, a *Access) (*Offer, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*offerTimeout)
	defer cancel()
	stream, err := w.start(ctx, order{Access: a})
	if err != nil {
		return nil, err
	}
	m, err := channel.ReceiveFrame[request](stream)
	if err == nil && (m.Header.Offer == nil || m.Header.Offer.Slots < 1) {
		err = errProtocol
	}
	return m.Header.Offer, err
}

// RunRelayed runs a task in the store, and reads or writes its file in this process.
func (w Worker) RunRelayed(ctx context.Context, t Task, job Job) (*Result, error) {
	if t.Import != nil {
		return w.run(ctx, &call{order: order{Task: t}, job: job})
	}
	return putUnlessEmpty(ctx, job.Location, t.Export.Name, func(out io.Writer) (*Result, error) {
		return w.run(ctx, &call{order: order{Task: t}, job: job, out: out})
	})
}

// RunDirect runs a task in the store, which reads or writes the file itself. location is job.Location, and a the access to it.
// After a failed Export the file may exist, and may even appear later.
func (w Worker) RunDirect(ctx context.Context, t Task, job Job, location *objectstore.Shared, a Access) (r *Result, err error) {
	if t.Import != nil {
		a.Key, err = location.KeyOf(ctx, t.FileName())
	} else {
		a.Key, err = location.NewKey()
	}
	if err != nil {
		return nil, err
	}
	r, err = w.run(ctx, &call{order: order{Task: t, Access: &a}, job: job, limits: location})
	if err == nil && t.Export != nil && r.File.Pairs > 0 {
		err = checkStored(ctx, location.Plain, t.FileName(), r.Stored)
	}
	return r, err
}

// checkStored returns an error unless this process sees a store's file in full, and may read it.
func checkStored(ctx context.Context, location objectstore.Store, name string, size int64) error {
	stored, err := objectstore.Size(ctx, location, name)
	if errors.Is(err, fs.ErrNotExist) || err == nil && stored != size {
		return fmt.Errorf("%s lacks the file %s that the store has written", location, name)
	}
	return err
}

// stopTimeout is how long a store may take to stop a task. It exceeds the time for which an ingestion in flight is awaited.
const stopTimeout = time.Minute

// run returns when the store has ended the task, is unreachable, or has ignored the cancellation for stopTimeout.
func (w Worker) run(ctx context.Context, c *call) (*Result, error) {
	streamCtx, abort := context.WithCancel(context.WithoutCancel(ctx))
	defer abort()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		<-ctx.Done()
		select {
		case <-time.After(stopTimeout):
			abort()
		case <-streamCtx.Done():
		}
	}()
	stream, err := w.start(streamCtx, c.order)
	if err != nil {
		return nil, err
	}
	c.stream, c.requests = stream, make(chan channel.Frame[request])
	go c.receiveRequests()
	result, err := c.serve(ctx)
	stop()
	err = errors.Join(err, stream.CloseSend())
	for range c.requests { // until the store ends the stream
	}
	return result, errors.Join(err, c.file.close(), c.changes.close())
}

// call is a coordinator's end of the stream of a task.
type call struct {
	order
	job    Job
	out    io.Writer           // of a relayed Export
	limits *objectstore.Shared // of a direct task

	stream        grpc.ClientStream
	requests      chan channel.Frame[request] // closed when the stream has ended
	ended         error                       // why; valid once requests is closed
	file, changes chunks
}

func (c *call) receiveRequests() {
	defer close(c.requests)
	for {
		m, err := channel.ReceiveFrame[request](c.stream)
		if err != nil {
			c.ended = err
			return
		}
		c.requests <- m
	}
}

func (c *call) serve(ctx context.Context) (*Result, error) {
	for {
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case m, ok := <-c.requests:
			if !ok {
				return nil, c.ended
			}
			if m.Header.Op == opDone && m.Header.Result != nil {
				return m.Header.Result, nil
			}
			c.job.Progress(m.Header.Pairs, m.Header.Bytes)
			r, payload, err := c.answer(ctx, m)
			if err != nil {
				return nil, err
			}
			if err := channel.SendFrame(c.stream, r, payload); err != nil && !errors.Is(err, io.EOF) { // after io.EOF, see c.ended
				return nil, err
			}
		}
	}
}

func (c *call) answer(ctx context.Context, m channel.Frame[request]) (r reply, payload []byte, err error) {
	switch op := m.Header.Op; {
	case op == opPace && c.limits != nil:
		err = c.limits.Wait(ctx, m.Header.Size)
	case op == opWrite && c.out != nil:
		_, err = c.out.Write(m.Payload)
	case op == opRead && c.Import != nil:
		payload, err = c.file.next(func() (io.ReadCloser, error) { return c.job.Location.Get(ctx, c.FileName()) })
	case op == opChanges && c.Import != nil && c.Import.Changes.Pairs != 0:
		payload, err = c.changes.next(c.job.Changes)
	case op == opRule && c.Import != nil && len(m.Header.Key) > 0:
		r.Rule, err = c.job.Rule(m.Header.Key, m.Payload)
	default:
		err = errProtocol
	}
	return r, payload, err
}

// chunks reads a file for a store.
type chunks struct {
	in  io.ReadCloser
	buf []byte
}

// next returns the next chunk, which is empty at the end. The first call opens the file.
func (c *chunks) next(open func() (io.ReadCloser, error)) ([]byte, error) {
	if c.in == nil {
		in, err := open()
		if err != nil {
			return nil, err
		}
		c.in, c.buf = in, make([]byte, chunkBytes)
	}
	n, err := io.ReadFull(c.in, c.buf)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) { // the store's Reader detects a file that ends early
		err = nil
	}
	return c.buf[:n], err
}

func (c *chunks) close() error {
	if c.in == nil {
		return nil
	}
	return c.in.Close()
}
