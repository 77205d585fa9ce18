package stopcheck

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	pdhttp "github.com/tikv/pd/client/http"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/raftstore"
)

// Cluster lists the members of a cluster: *pdclient.Client.
type Cluster interface {
	// Voters returns the client addresses of the placement drivers that vote.
	Voters(context.Context) ([]string, error)
	StoreInfos(context.Context) ([]pdhttp.StoreInfo, error)
	// MissingReplicas returns the number of regions that tolerate no failure, and are to get a voter on the store.
	MissingReplicas(ctx context.Context, store uint64) (int, error)
}

// StoreReport is the part of a store's /status that a survey reads.
type StoreReport struct {
	StoreID uint64                   `json:"store_id"`
	Regions []raftstore.RegionStatus `json:"regions"`
	// Stopping is set if the process has begun to stop, or has reserved its stop.
	Stopping  bool     `json:"stopping"`
	DiskHangs bool     `json:"disk_hangs"`
	Slow      bool     `json:"slow,omitempty"`
	Damaged   []uint64 `json:"damaged_regions,omitempty"`
}

const (
	// requestTimeout bounds the wait for one process.
	requestTimeout = 3 * time.Second
	// concurrency is how many processes are asked at a time.
	concurrency = 32
	// responseMax and messageMax bound a response and the text of a refusal, in bytes.
	responseMax, messageMax = 256 << 20, 500
)

// surveyDrivers asks each voting placement driver whether it has caught up with a majority.
func (c *Checker) surveyDrivers(ctx context.Context) (quorum, error) {
	listing, cancel := context.WithTimeout(ctx, overload.Stretch(requestTimeout))
	defer cancel()
	addrs, err := c.cluster.Voters(listing)
	if err != nil {
		return nil, fmt.Errorf("the state of the placement drivers is unknown: %w", err)
	}
	q := make(quorum, len(addrs))
	var requests errgroup.Group
	for i, addr := range addrs {
		requests.Go(func() error {
			q[i].name = addr
			if err := c.get(ctx, addr, "/pd/api/v2/ready", nil); err != nil {
				q[i].absence = fmt.Sprintf("is not ready (%v)", err)
			}
			return nil
		})
	}
	return q, requests.Wait()
}

// survey is the state of all replicas. One goroutine owns it.
type survey struct {
	stores  map[uint64]*store
	regions map[uint64]*region
	// lagging is set once a replica was found behind in this round, so that another round may have a better result.
	lagging bool
}

type store struct {
	addr, statusAddr string
	report           StoreReport
	err              error // why there is no report; such a store is not asked again
}

func (s *survey) name(id uint64) string {
	if st := s.stores[id]; st != nil {
		return fmt.Sprintf("store %d at %s", id, st.addr)
	}
	return fmt.Sprint("store ", id)
}

// otherStores returns the stores outside the target, including those that are down.
func (s *survey) otherStores(t Target) []uint64 {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.stores)), func(id uint64) bool { return slices.Contains(t.Stores, id) })
}

func (c *Checker) newSurvey(ctx context.Context) (*survey, error) {
	ctx, cancel := context.WithTimeout(ctx, overload.Stretch(requestTimeout))
	defer cancel()
	infos, err := c.cluster.StoreInfos(ctx)
	if err != nil {
		return nil, fmt.Errorf("the state of the stores is unknown: %w", err)
	}
	s := &survey{stores: make(map[uint64]*store, len(infos))}
	for _, in := range infos {
		s.stores[uint64(in.Store.ID)] = &store{addr: in.Store.Address, statusAddr: in.Store.StatusAddress}
	}
	return s, nil
}

// askStores runs one round of a survey.
func (c *Checker) askStores(ctx context.Context, s *survey) {
	var requests errgroup.Group
	requests.SetLimit(concurrency)
	for id, st := range s.stores {
		if st.err != nil {
			continue
		}
		requests.Go(func() error {
			st.report = StoreReport{}
			if st.err = c.get(ctx, st.statusAddr, "/status", &st.report); st.err == nil && st.report.StoreID != id {
				st.err = fmt.Errorf("store %d has its address now", st.report.StoreID)
			}
			return nil
		})
	}
	_ = requests.Wait() // the errors are in the stores
	s.collectRegions()
}

// collectRegions replaces the regions by those of the latest reports.
func (s *survey) collectRegions() {
	before := s.regions
	s.regions, s.lagging = make(map[uint64]*region, len(before)), false
	for storeID, st := range s.stores {
		if st.err != nil {
			continue
		}
		for _, replica := range st.report.Regions {
			if replica.Region == nil {
				continue
			}
			id := replica.Region.Id
			r := s.regions[id]
			if r == nil {
				r = &region{replicas: map[uint64]raftstore.RegionStatus{}}
				s.regions[id] = r
			}
			r.add(storeID, replica)
			if r.target = max(r.target, replica.AppliedIndex); before[id] != nil {
				r.target = before[id].target
			}
		}
	}
}

// get requests a page, and decodes it into doc unless that is nil.
func (c *Checker) get(ctx context.Context, addr, path string, doc any) error {
	ctx, cancel := context.WithTimeout(ctx, overload.Stretch(requestTimeout))
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, c.scheme+"://"+addr+path, nil)
	if err != nil {
		return err
	}
	resp, err := c.http.Do(req)
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return failed.Err
	} else if err != nil {
		return err
	}
	defer resp.Body.Close()
	switch {
	case resp.StatusCode != http.StatusOK:
		text, err := io.ReadAll(io.LimitReader(resp.Body, messageMax))
		return errors.Join(fmt.Errorf("%s: %s", resp.Status, strings.TrimSpace(string(text))), err)
	case doc == nil:
		return nil
	}
	return json.NewDecoder(io.LimitReader(resp.Body, responseMax)).Decode(doc)
}
