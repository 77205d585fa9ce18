package pdclient

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"time"

	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/channel"
)

// StoreInfos lists all stores but the buried, with what the placement driver knows of them, by id.
func (c *Client) StoreInfos(ctx context.Context) ([]pdhttp.StoreInfo, error) {
	var doc pdhttp.StoresInfo
	err := c.getJSON(ctx, pdhttp.Stores, nil, &doc)
	return doc.Stores, err
}

// RegionInfos lists up to limit regions with what the placement driver knows of them, in key order, from the one with the encoded
// key start on, as far as end; an empty end is no bound.
func (c *Client) RegionInfos(ctx context.Context, start, end []byte, limit int) ([]pdhttp.RegionInfo, error) {
	var doc pdhttp.RegionsInfo
	query := url.Values{"key": {string(start)}, "end_key": {string(end)}, "limit": {strconv.Itoa(limit)}}
	err := c.getJSON(ctx, "/pd/api/v1/regions/key", query, &doc)
	return doc.Regions, err
}

// HotReads lists the regions that are read the most, HotWrites those that are written to the most, by the store that leads them.
func (c *Client) HotReads(ctx context.Context) (pdhttp.StoreHotPeersStat, error) {
	return c.hot(ctx, pdhttp.HotRead)
}

// HotWrites is described with HotReads.
func (c *Client) HotWrites(ctx context.Context) (pdhttp.StoreHotPeersStat, error) {
	return c.hot(ctx, pdhttp.HotWrite)
}

func (c *Client) hot(ctx context.Context, path string) (pdhttp.StoreHotPeersStat, error) {
	var doc pdhttp.StoreHotPeersInfos
	err := c.getJSON(ctx, path, nil, &doc)
	return doc.AsLeader, err
}

const (
	// answerMax bounds an answer, in bytes.
	answerMax = 256 << 20
	// dialTimeout and answerTimeout bound the waits for a connection and for the first byte of an answer.
	dialTimeout   = 1500 * time.Millisecond
	answerTimeout = 10 * time.Second
)

// newHTTPClient gives one that makes a connection for each request: a kept one may have fallen silent meanwhile.
func newHTTPClient(secure *certificate.Mutual, router *channel.Router) *http.Client {
	transport := NewHTTPTransport(secure, router.Connect)
	transport.DisableKeepAlives = true
	return &http.Client{Transport: transport}
}

// NewHTTPTransport returns a transport for requests to placement drivers, over the connections that connect opens.
func NewHTTPTransport(secure *certificate.Mutual, connect channel.DialFunc) *http.Transport {
	dial := func(ctx context.Context, _, addr string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, dialTimeout)
		defer cancel()
		return connect(ctx, addr)
	}
	dialTLS := func(ctx context.Context, network, addr string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(addr)
		if err != nil {
			return nil, err
		}
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		config := cmp.Or(secure.Client(), new(tls.Config))
		config.ServerName = host
		return tls.Client(conn, config), nil // the transport performs the handshake
	}
	return &http.Transport{DialContext: dial, DialTLSContext: dialTLS, ResponseHeaderTimeout: answerTimeout}
}

// errUnavailable is wrapped by the error of an HTTP request that has not reached a working leader.
var errUnavailable = errors.New("no leader is available")

// request asks the leader over HTTP, and the next one if that fails; all requests are idempotent. The caller closes the body.
func (c *Client) request(ctx context.Context, method, path string, query url.Values, body []byte) (*http.Response, error) {
	resp, err := withLeader(ctx, c, c.failoverTime(), func() (*http.Response, error) {
		leader := c.lib().GetLeaderURL()
		if leader == "" {
			return nil, errUnavailable
		}
		req, err := http.NewRequestWithContext(ctx, method, leader+path+"?"+query.Encode(), bytes.NewReader(body))
		if err != nil {
			return nil, err
		}
		resp, err := c.http.Do(req)
		if err == nil && resp.StatusCode == http.StatusServiceUnavailable {
			err = errors.Join(errors.New(resp.Status), resp.Body.Close())
		}
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errUnavailable, err)
		}
		return resp, nil
	})
	if err != nil {
		return nil, fmt.Errorf("request to the placement driver: %w", err)
	}
	return resp, nil
}

// getJSON reads a document from the leader.
func (c *Client) getJSON(ctx context.Context, path string, query url.Values, doc any) error {
	resp, err := c.request(ctx, http.MethodGet, path, query, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("request %s to the placement driver: %s", path, resp.Status)
	}
	return decodeAnswer(resp, path, doc)
}

func decodeAnswer(resp *http.Response, path string, doc any) error {
	if err := json.NewDecoder(io.LimitReader(resp.Body, answerMax)).Decode(doc); err != nil {
		return fmt.Errorf("response of the placement driver to %s: %w", path, err)
	}
	return nil
}
