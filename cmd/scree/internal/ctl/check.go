package ctl

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/checkrpc"
	"github.com/scree-db/scree/storage/kvclient"
)

const (
	// The check of a region is repeated while it has no leader, or is being split or merged.
	checkAttempts = 20
	checkPause    = 250 * time.Millisecond
	// checkTimeout bounds one attempt.
	checkTimeout       = 15 * time.Minute
	checkProgressEvery = 10 * time.Second
)

// Checks are the results of consistency checks.
type Checks struct {
	Table                    *Table // one row for each region
	inconsistent, incomplete int
	stores                   map[uint64]string // addresses by id
}

// Err returns an error unless all replicas of all regions were compared and are equal.
func (c *Checks) Err() error {
	var problems []string
	if c.inconsistent > 0 {
		problems = append(problems, fmt.Sprintf("%d of %d regions are inconsistent", c.inconsistent, len(c.Table.Rows)))
	}
	if c.incomplete > 0 {
		problems = append(problems, fmt.Sprintf("%d of %d regions could not be checked completely", c.incomplete, len(c.Table.Rows)))
	}
	if len(problems) == 0 {
		return nil
	}
	return errors.New(strings.Join(problems, "; "))
}

// RegionRange returns the range of encoded keys of a region, for CheckRegions.
func (a *Admin) RegionRange(ctx context.Context, id uint64) (start, end []byte, err error) {
	var found *metapb.Region
	err = a.eachRegion(ctx, nil, nil, func(r *pdpb.Region) {
		if r.Region.Id == id {
			found = r.Region
		}
	})
	if err == nil && found == nil {
		err = fmt.Errorf("no region %d: want an id listed by scree ctl regions", id)
	}
	return found.GetStartKey(), found.GetEndKey(), err
}

// EncodedRange returns the range of encoded keys that r covers, for CheckRegions.
func EncodedRange(r kvclient.KeyRange) (start, end []byte) {
	return encodedBound(r.Start), encodedBound(r.End)
}

// CheckRegions compares the replicas of the regions in a range of encoded keys, one region at a time. It covers the whole range
// even if regions are split or merged meanwhile.
func (a *Admin) CheckRegions(ctx context.Context, start, end []byte) (*Checks, error) {
	checks := &Checks{Table: &Table{Columns: []string{"region", "result", "index", "replicas", "bytes", "columnar_rows", "findings"}}}
	checks.stores = map[uint64]string{}
	for shown := time.Now(); ; {
		region, report, err := a.checkAt(ctx, start, checks)
		if region == nil || ctx.Err() != nil {
			return nil, errors.Join(err, ctx.Err())
		}
		if err != nil {
			checks.incomplete++
			finding := "not checked by the leader: " + status.Convert(err).Message()
			checks.Table.add(region.Id, string(checkrpc.Incomplete), uint64(0), 0, uint64(0), uint64(0), finding)
		} else {
			checks.add(report)
		}
		if time.Since(shown) >= checkProgressEvery {
			a.Notify(fmt.Sprintf("%d regions checked", len(checks.Table.Rows)))
			shown = time.Now()
		}
		if start = region.EndKey; len(start) == 0 || len(end) > 0 && bytes.Compare(start, end) >= 0 {
			return checks, nil
		}
	}
}

func (c *Checks) add(report *checkrpc.Report) {
	var findings []string
	var size, rows uint64
	compared := 0
	if report.Undecided {
		findings = append(findings, checkrpc.NoMajority)
	}
	for _, r := range report.Replicas {
		if size, rows = max(size, r.Digest.Bytes), rows+uint64(r.Columns.Rows); r.Digest.Sum != "" {
			compared++
		}
		if r.Finding != "" {
			findings = append(findings, fmt.Sprintf("store %d %s", r.Store, r.Finding))
		}
		if r.Columns.Skipped > 0 {
			findings = append(findings, fmt.Sprintf("store %d skipped %d columnar segments", r.Store, r.Columns.Skipped))
		}
	}
	switch report.Result {
	case checkrpc.Inconsistent:
		c.inconsistent++
	case checkrpc.Incomplete:
		c.incomplete++
	}
	c.Table.add(report.Region.Id, string(report.Result), report.Index, compared, size, rows, strings.Join(findings, "; "))
}

var errRegionChanged = status.Error(codes.Unavailable, "the region has no leader, or is being split or merged")

// checkAt checks the region that contains an encoded key. If that fails it returns the region too, provided that it is known.
func (a *Admin) checkAt(ctx context.Context, key []byte, checks *Checks) (*metapb.Region, *checkrpc.Report, error) {
	for attempt := 1; ; attempt++ {
		found, err := a.PD.ScanRegions(ctx, key, nil, 1)
		if err != nil {
			return nil, nil, err
		}
		var region *metapb.Region
		var report *checkrpc.Report
		if err = errRegionChanged; len(found) > 0 && containsKey(found[0].Region, key) {
			region = found[0].Region
			report, err = a.checkRegion(ctx, found[0], checks.stores)
		}
		if err == nil && containsKey(report.Region, key) {
			return report.Region, report, nil
		}
		if err == nil { // the region was split, and another one has the key now
			if err = errRegionChanged; report.Result == checkrpc.Inconsistent {
				checks.add(report)
			}
		}
		if status.Code(err) != codes.Unavailable || attempt == checkAttempts {
			return region, nil, err
		}
		if err := clock.Sleep(ctx, checkPause); err != nil {
			return nil, nil, err
		}
	}
}

func containsKey(r *metapb.Region, key []byte) bool {
	return bytes.Compare(r.GetStartKey(), key) <= 0 && (len(r.GetEndKey()) == 0 || bytes.Compare(key, r.EndKey) < 0)
}

func (a *Admin) checkRegion(ctx context.Context, r *pdpb.Region, stores map[uint64]string) (*checkrpc.Report, error) {
	leader := r.Leader.GetStoreId()
	if stores[leader] == "" {
		infos, err := a.PD.StoreInfos(ctx)
		if err != nil {
			return nil, err
		}
		for _, s := range infos {
			stores[uint64(s.Store.ID)] = s.Store.Address
		}
	}
	if stores[leader] == "" {
		return nil, errRegionChanged
	}
	service, err := a.Dialer.Consistency(stores[leader])
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	return service.Check(ctx, &checkrpc.CheckRequest{Region: r.Region.Id})
}
