package pd

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/pingcap/kvproto/pkg/pdpb"
)

// healthTimeout is how long a member has to answer a health check.
const healthTimeout = time.Second

type memberHealth struct {
	Name       string   `json:"name"`
	MemberID   uint64   `json:"member_id"`
	ClientURLs []string `json:"client_urls"`
	Health     bool     `json:"health"`
}

// health checks the health of all members concurrently.
func (s *Server) health(ctx context.Context) []memberHealth {
	ctx, cancel := context.WithTimeout(ctx, healthTimeout)
	defer cancel()
	client := s.o.httpClient()
	all := s.listMembers().all
	list := make([]memberHealth, len(all))
	var checks sync.WaitGroup
	for i, m := range all {
		list[i] = memberHealth{m.Name, m.MemberId, m.ClientUrls, true}
		if m.MemberId != s.elections.member {
			checks.Go(func() { list[i].Health = isHealthy(ctx, client, m) })
		}
	}
	checks.Wait()
	return list
}

// healthyIn returns a function that looks a member up in the result of health.
func healthyIn(list []memberHealth) func(member uint64) bool {
	return func(id uint64) bool {
		return slices.ContainsFunc(list, func(h memberHealth) bool { return h.MemberID == id && h.Health })
	}
}

// httpClient returns a client for single requests to other members.
func (o *Options) httpClient() *http.Client {
	return &http.Client{Transport: &http.Transport{DialTLSContext: o.TLS.DialTLS, DisableKeepAlives: true}}
}

func isHealthy(ctx context.Context, client *http.Client, m *pdpb.Member) bool {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, m.ClientUrls[0]+"/health", nil)
	if err != nil {
		return false
	}
	resp, err := client.Do(req)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	return resp.StatusCode == http.StatusOK
}
