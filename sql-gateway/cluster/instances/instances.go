// Package instances reaches all placement drivers, stores and gateways of a cluster over their HTTP ports. SHOW CONFIG, SET CONFIG
// and `scree ctl` use it.
package instances

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
)

// Instance is a placement driver, a store or a gateway, as in information_schema.CLUSTER_INFO. A process may run several.
type Instance struct {
	Type       string // setting.PD, setting.Store or setting.Gateway
	Addr       string
	StatusAddr string
}

func (in Instance) String() string { return in.Type + " " + in.Addr }

// Path returns the path at which the instance serves one of the routes that all types have, such as /config.
func (in Instance) Path(route string) string {
	switch {
	case in.Type != setting.PD || route == "/metrics":
		return route
	case route == "/ready":
		return "/pd/api/v2/ready"
	}
	return "/pd/api/v1" + route
}

// Client is safe for concurrent use. It keeps no connections open.
type Client struct {
	pd     *pdclient.Client
	scheme string
	http   *http.Client
}

// dialTimeout bounds the wait for a machine that is gone.
const dialTimeout = 2 * time.Second

// New returns a client. secure is nil for a cluster without TLS. pd may be nil if only Fetch is called.
func New(pd *pdclient.Client, secure *certificate.Mutual) *Client {
	return &Client{pd: pd, scheme: secure.Scheme(), http: &http.Client{Transport: &http.Transport{
		DialContext: (&net.Dialer{Timeout: dialTimeout}).DialContext, DialTLSContext: secure.DialTLS, DisableKeepAlives: true,
	}}}
}

// List returns the instances, ordered by type and address. It includes stores and placement drivers that are down. If a type cannot
// be listed, it returns the others together with the error.
func (c *Client) List(ctx context.Context) ([]Instance, error) {
	var list []Instance
	members, _, membersErr := c.pd.Members(ctx)
	for _, m := range members {
		_, addr, _ := strings.Cut(m.ClientUrls[0], "://")
		list = append(list, Instance{setting.PD, addr, addr})
	}
	stores, storesErr := c.pd.StoreInfos(ctx)
	for _, s := range stores {
		list = append(list, Instance{setting.Store, s.Store.Address, s.Store.StatusAddress})
	}
	var gateways []coordination.Gateway
	gatewaysErr := c.pd.GatewayRecords(ctx, &gateways)
	for _, g := range gateways {
		list = append(list, Instance{setting.Gateway, g.Addr, g.StatusAddr})
	}
	slices.SortFunc(list, func(a, b Instance) int { return cmp.Or(cmp.Compare(a.Type, b.Type), cmp.Compare(a.Addr, b.Addr)) })
	list = slices.Compact(list) // a replaced store shares its address with the new one
	return list, errors.Join(membersErr, storesErr, gatewaysErr)
}

// ErrUnreachable is in the chain of the error if an instance sent no response.
var ErrUnreachable = errors.New("no response")

// StatusError is a response with a status other than 200.
type StatusError struct {
	Code int
	Text string
}

func (e *StatusError) Error() string {
	return fmt.Sprintf("%d %s: %s", e.Code, http.StatusText(e.Code), e.Text)
}

// answerMax bounds a response, in bytes.
const answerMax = 256 << 20

// Fetch sends a request without a body to an instance, and returns the response's body.
func (c *Client) Fetch(ctx context.Context, in Instance, method, path string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, c.scheme+"://"+in.StatusAddr+path, nil)
	if err != nil {
		return nil, err
	}
	if in.Type == setting.Gateway {
		req.Host = "localhost" // an old gateway passes unknown paths to its console, which refuses names that it does not know
	}
	resp, err := c.http.Do(req)
	if failed := new(url.Error); errors.As(err, &failed) {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, failed.Err)
	} else if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, answerMax+1))
	switch {
	case err != nil:
		return nil, err
	case len(body) > answerMax:
		return nil, fmt.Errorf("the response exceeds %d bytes", answerMax)
	case resp.StatusCode != http.StatusOK:
		return nil, &StatusError{resp.StatusCode, fmt.Sprintf("%.1000s", strings.TrimSpace(string(body)))}
	}
	return body, nil
}

// concurrency is how many instances are asked at a time.
const concurrency = 64

// Each calls visit for all instances concurrently, with their indexes, and waits for the calls to return.
func Each(list []Instance, visit func(int, Instance)) {
	var calls sync.WaitGroup
	slots := make(chan struct{}, concurrency)
	for i, in := range list {
		slots <- struct{}{}
		calls.Go(func() {
			defer func() { <-slots }()
			visit(i, in)
		})
	}
	calls.Wait()
}
