package pdclient

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/pingcap/kvproto/pkg/pdpb"
	pdhttp "github.com/tikv/pd/client/http"
)

// RemoveStore has a store leave the cluster: its replicas move to other stores. It returns at once.
func (c *Client) RemoveStore(ctx context.Context, id uint64) error {
	return c.change(ctx, http.MethodDelete, pdhttp.StoreByID(id), nil, nil)
}

// LabelStore changes labels of a store; those with an empty value are removed.
func (c *Client) LabelStore(ctx context.Context, id uint64, labels map[string]string) error {
	return c.change(ctx, http.MethodPost, pdhttp.StoreByID(id)+"/label", nil, labels)
}

// KeepStore takes RemoveStore back.
func (c *Client) KeepStore(ctx context.Context, id uint64) error {
	return c.change(ctx, http.MethodPost, pdhttp.StoreByID(id)+"/state", url.Values{"state": {"Up"}}, nil)
}

// LeaderlessRegions counts the regions with a replica on a store that no store leads.
func (c *Client) LeaderlessRegions(ctx context.Context, store uint64) (n int, err error) {
	var doc pdhttp.RegionsInfo
	if err := c.getJSON(ctx, pdhttp.RegionsByStoreID(store), nil, &doc); err != nil {
		return 0, err
	}
	for _, r := range doc.Regions {
		if r.Leader.ID == 0 {
			n++
		}
	}
	return n, nil
}

const giveUpPath = "/pd/api/v1/admin/unsafe/remove-failed-stores"

// GiveUpStores takes dead stores out of the cluster, and has the others go on where a majority was on them. It returns the regions concerned, with
// the replicas that are left.
func (c *Client) GiveUpStores(ctx context.Context, ids []uint64) ([]pdhttp.RegionInfo, error) {
	body, err := json.Marshal(map[string][]uint64{"stores": ids})
	if err != nil {
		return nil, err
	}
	resp, err := c.request(ctx, http.MethodPost, giveUpPath, nil, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if err := refusal(resp, giveUpPath); err != nil {
		return nil, err
	}
	var doc pdhttp.RegionsInfo
	err = decodeAnswer(resp, giveUpPath, &doc)
	return doc.Regions, err
}

// RescueStatus tells whether the regions of GiveUpStores are back, and which stores are missing that may have some of them.
func (c *Client) RescueStatus(ctx context.Context) (done bool, missing []uint64, err error) {
	var doc struct {
		Done    bool     `json:"done"`
		Missing []uint64 `json:"missing_stores"`
	}
	err = c.getJSON(ctx, giveUpPath+"/show", nil, &doc)
	return doc.Done, doc.Missing, err
}

// change asks the leader over HTTP to change something, with a document unless that is nil. The error is what it says against it.
func (c *Client) change(ctx context.Context, method, path string, query url.Values, doc any) error {
	var body io.Reader
	if doc != nil {
		text, err := json.Marshal(doc)
		if err != nil {
			return fmt.Errorf("request %s to the placement driver: %w", path, err)
		}
		body = bytes.NewReader(text)
	}
	resp, err := c.request(ctx, method, path, query, body)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return refusal(resp, path)
}

// refusal is what the placement driver says against a change; nil if it is done.
func refusal(resp *http.Response, path string) error {
	if resp.StatusCode == http.StatusOK {
		return nil
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, 4096))
	if err != nil || resp.StatusCode >= http.StatusInternalServerError || len(text) == 0 {
		return fmt.Errorf("request %s to the placement driver: %s", path, resp.Status)
	}
	return errors.New(strings.TrimSpace(string(text)))
}

// IsDuplicatedAddress reports whether another store has the address of one that registers.
func IsDuplicatedAddress(err error) bool { return hasType(err, pdpb.ErrorType_DUPLICATED_ENTRY) }

// IsRemovedStore reports whether a store has been removed from the cluster.
func IsRemovedStore(err error) bool { return hasType(err, pdpb.ErrorType_STORE_TOMBSTONE) }

func hasType(err error, t pdpb.ErrorType) bool {
	var e *Error
	return errors.As(err, &e) && e.Pb.Type == t
}
