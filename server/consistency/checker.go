// Package consistency checks that the replicas of a region have the same data, on request and in the background.
//
// The store that leads a region runs the check. raftstore compares the replicas at one applied index, and discards those that
// differ from the majority. Each remaining replica then compares its columnar segments with its own rows. This package carries the
// requests between the stores, limits their rate, and reports the results.
package consistency

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/coprocessor"
	"github.com/scree-db/scree/internal/net/checkrpc"
	"github.com/scree-db/scree/internal/ratelimit"
	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/storage"
)

// Deps are the collaborators of a Checker.
type Deps struct {
	StoreID uint64
	Raft    *raftstore.Store
	Columns *coprocessor.Endpoint
	// Dial returns the service of another store.
	Dial   func(ctx context.Context, store uint64) (checkrpc.Service, error)
	Now    func() time.Time
	Sleep  func(ctx context.Context, d time.Duration) error
	Logger *slog.Logger
}

// Options configure the checks in the background.
type Options struct {
	// Interval is the time in which each region is checked once. 0 turns the checks off.
	Interval time.Duration
	// Rate limits the bytes per second that the store reads for them, whichever store leads the region. 0 means DefaultRate.
	Rate int64
}

// DefaultRate is the default of Options.Rate.
const DefaultRate = 4 << 20

// Checker is the consistency service of a store. It is safe for concurrent use.
type Checker struct {
	*metrics
	d      Deps
	opts   Options
	budget ratelimit.Bucket
}

var _ checkrpc.Service = (*Checker)(nil)

// New returns a Checker. Run starts its checks in the background.
func New(d Deps, o Options) *Checker {
	if o.Rate <= 0 {
		o.Rate = DefaultRate
	}
	return &Checker{metrics: newMetrics(), d: d, opts: o}
}

// Check implements checkrpc.Service.
func (c *Checker) Check(ctx context.Context, req *checkrpc.CheckRequest) (*checkrpc.Report, error) {
	report, err := c.check(ctx, req.Region, false)
	if errors.As(err, new(*storage.RegionError)) || errors.Is(err, storage.ErrUndetermined) {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	return report, err
}

func (c *Checker) check(ctx context.Context, region uint64, background bool) (*checkrpc.Report, error) {
	stores := replicas{c, background}
	compared, err := c.d.Raft.CheckRegion(ctx, region, stores)
	if err != nil {
		c.checks.WithLabelValues(resultFailed).Inc()
		return nil, err
	}
	report := &checkrpc.Report{
		Region: compared.Region, Index: compared.Index, Result: checkrpc.Consistent,
		Replicas: make([]checkrpc.Replica, len(compared.Replicas)),
	}
	failures := make([]error, len(compared.Replicas))
	var running sync.WaitGroup
	for i, r := range compared.Replicas {
		report.Replicas[i] = checkrpc.Replica{Store: r.Peer.StoreId, Digest: checkrpc.Digest(r.Digest)}
		if r.Verdict == raftstore.Agrees {
			running.Go(func() { report.Replicas[i].Columns, failures[i] = stores.verifyColumns(ctx, compared.Region, r.Peer) })
		}
	}
	running.Wait()
	c.conclude(report, compared, failures)
	return report, nil
}

// conclude sets the findings and the result of a report, and records them. failures are those of the columnar checks.
func (c *Checker) conclude(report *checkrpc.Report, compared *raftstore.Comparison, failures []error) {
	var findings []string
	for i, r := range compared.Replicas {
		out, result := &report.Replicas[i], checkrpc.Inconsistent
		switch {
		case r.Verdict == raftstore.Unchecked:
			out.Finding, result = "not checked: "+explain(r.Err), checkrpc.Incomplete
		case r.Verdict == raftstore.Undecided:
			out.Finding, report.Undecided = fmt.Sprintf("has digest %.8s", r.Digest.Sum), true
		case r.Verdict == raftstore.Differs:
			c.differences.WithLabelValues(kindReplica).Inc()
			if out.Finding = "differs from the majority and is being rebuilt"; r.Err != nil {
				out.Finding = "differs from the majority; check again to rebuild it: " + explain(r.Err)
			}
		case out.Columns.Dropped > 0:
			c.differences.WithLabelValues(kindColumnar).Inc()
			out.Finding = fmt.Sprintf("has columnar segments that differ from its rows; %d are being rebuilt", out.Columns.Dropped)
		case failures[i] != nil:
			out.Finding, result = "columnar segments not checked: "+explain(failures[i]), checkrpc.Incomplete
		default:
			continue
		}
		if findings = append(findings, fmt.Sprintf("store %d %s", out.Store, out.Finding)); report.Result != checkrpc.Inconsistent {
			report.Result = result
		}
	}
	if report.Undecided {
		c.differences.WithLabelValues(kindNoMajority).Inc()
		findings = append(findings, checkrpc.NoMajority)
	}
	c.checks.WithLabelValues(string(report.Result)).Inc()
	log := c.d.Logger.With("region", report.Region.Id, "index", report.Index)
	switch {
	case report.Result == checkrpc.Inconsistent:
		log.Error("consistency check found a difference", "findings", strings.Join(findings, "; "))
	case compared.Unconfirmed:
		log.Warn("consistency check found a difference that was gone at the next index")
	default:
		log.Debug("region checked", "result", report.Result, "findings", strings.Join(findings, "; "))
	}
}

// explain describes the error of a call to a replica's store.
func explain(err error) string {
	if status.Code(err) == codes.Unavailable {
		return "the store cannot be reached"
	}
	return status.Convert(err).Message()
}

var errNoReplica = status.Error(codes.InvalidArgument, "the request names no region or no peer")

// Digest implements checkrpc.Service.
func (c *Checker) Digest(ctx context.Context, req *checkrpc.ReplicaRequest) (*checkrpc.Digest, error) {
	if req.Region == nil || req.Peer == nil {
		return nil, errNoReplica
	}
	d, err := c.d.Raft.Digest(ctx, req.Region.Id, req.Peer, req.Index, c.pacer(req.Background))
	if errors.Is(err, raftstore.ErrIndexPassed) {
		return nil, status.Error(codes.OutOfRange, err.Error())
	}
	return (*checkrpc.Digest)(&d), err
}

// Discard implements checkrpc.Service.
func (c *Checker) Discard(_ context.Context, req *checkrpc.ReplicaRequest) (*struct{}, error) {
	if req.Region == nil || req.Peer == nil {
		return nil, errNoReplica
	}
	return new(struct{}), c.d.Raft.Discard(req.Region, req.Peer)
}

// VerifyColumns implements checkrpc.Service.
func (c *Checker) VerifyColumns(ctx context.Context, req *checkrpc.ReplicaRequest) (*checkrpc.Columns, error) {
	if req.Region == nil {
		return nil, errNoReplica
	}
	check, err := c.d.Columns.Replicas().Verify(ctx, req.Region, c.pacer(req.Background))
	if check.Dropped > 0 { // the difference matters more than a later failure
		err = nil
	}
	return (*checkrpc.Columns)(&check), err
}

// pacer returns the function that accounts for the bytes that a check has read, and delays one in the background.
func (c *Checker) pacer(background bool) func(context.Context, int) error {
	return func(ctx context.Context, bytes int) error {
		c.read.Add(float64(bytes))
		if !background {
			return ctx.Err()
		}
		return c.d.Sleep(ctx, c.budget.Consume(c.d.Now(), ratelimit.Limit{Rate: float64(c.opts.Rate)}, float64(bytes)))
	}
}

// replicas implements raftstore.Replicas with the services of the stores.
type replicas struct {
	c          *Checker
	background bool
}

func (r replicas) service(ctx context.Context, peer *metapb.Peer) (checkrpc.Service, error) {
	if peer.StoreId == r.c.d.StoreID {
		return r.c, nil
	}
	return r.c.d.Dial(ctx, peer.StoreId)
}

func (r replicas) Digest(ctx context.Context, region uint64, peer *metapb.Peer, index uint64) (raftstore.Digest, error) {
	s, err := r.service(ctx, peer)
	if err != nil {
		return raftstore.Digest{}, err
	}
	d, err := s.Digest(ctx, &checkrpc.ReplicaRequest{
		Region: &metapb.Region{Id: region}, Peer: peer, Index: index, Background: r.background,
	})
	if status.Code(err) == codes.OutOfRange {
		err = raftstore.ErrIndexPassed
	}
	if err != nil {
		return raftstore.Digest{}, err
	}
	return raftstore.Digest(*d), nil
}

func (r replicas) Discard(ctx context.Context, region *metapb.Region, peer *metapb.Peer) error {
	s, err := r.service(ctx, peer)
	if err == nil {
		_, err = s.Discard(ctx, &checkrpc.ReplicaRequest{Region: region, Peer: peer})
	}
	return err
}

func (r replicas) verifyColumns(ctx context.Context, region *metapb.Region, peer *metapb.Peer) (checkrpc.Columns, error) {
	s, err := r.service(ctx, peer)
	if err != nil {
		return checkrpc.Columns{}, err
	}
	columns, err := s.VerifyColumns(ctx, &checkrpc.ReplicaRequest{Region: region, Peer: peer, Background: r.background})
	if err != nil {
		return checkrpc.Columns{}, err
	}
	return *columns, nil
}
