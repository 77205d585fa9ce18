package pd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
)

// This file lets nodes that were all started with the same list of addresses agree on the one that founds their cluster.
//
// A node without a cluster answers on its client port that it is waiting. The smallest address founds the cluster once all others
// are waiting with the same list. Silence is not enough: a node that has lost its disk must not found a second cluster while the
// others are down or cut off.

// foundersHeader is set in the responses of a waiting node. It has the sorted list.
const foundersHeader = "Scree-Founders"

// MayFound announces that this node is waiting to form a cluster with the nodes in all, which includes it. It reports whether this
// node is the founder and the others are waiting too. missing describes those that are not.
func (s *Standby) MayFound(ctx context.Context, all []string) (found bool, missing []string) {
	all = slices.Compact(slices.Sorted(slices.Values(all)))
	list := strings.Join(all, ",")
	s.mu.Lock()
	s.founders = list
	s.mu.Unlock()

	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	missing = make([]string, len(all))
	var calls sync.WaitGroup
	for i, addr := range all {
		if addr == s.o.AdvertiseAddr {
			continue
		}
		calls.Go(func() {
			if err := s.askFounder(ctx, addr, list); err != nil {
				missing[i] = fmt.Sprintf("%s (%v)", addr, err)
			}
		})
	}
	calls.Wait()
	missing = slices.DeleteFunc(missing, func(text string) bool { return text == "" })
	return len(missing) == 0 && all[0] == s.o.AdvertiseAddr && len(s.Invitation()) == 0, missing
}

// askFounder returns an error unless the node at addr is waiting with the same list.
func (s *Standby) askFounder(ctx context.Context, addr, list string) error {
	target := s.o.url(addr)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, target.String()+apiPrefix+"members", nil)
	if err != nil {
		return err
	}
	resp, err := s.o.httpClient().Do(req)
	if err != nil {
		if op, ok := errors.AsType[*net.OpError](err); ok { // without the ephemeral port, so that the same failure has the same text
			err = op.Err
		}
		return err
	}
	defer resp.Body.Close()
	switch other := resp.Header.Get(foundersHeader); other {
	case list:
		return nil
	case "":
		return errors.New(resp.Status)
	default:
		return fmt.Errorf("it was started with --join %s", other)
	}
}
