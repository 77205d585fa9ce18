package pdclient

import (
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

// RemoveStore starts to decommission a store: its replicas move to other stores. It does not wait for the moves.
func (c *Client) RemoveStore(ctx context.Context, id uint64) error {
	return c.update(ctx, http.MethodDelete, pdhttp.StoreByID(id), nil, nil)
}

// LabelStore sets labels of a store. A label with an empty value is removed.
func (c *Client) LabelStore(ctx context.Context, id uint64, labels map[string]string) error {
	return c.update(ctx, http.MethodPost, pdhttp.StoreByID(id)+"/label", nil, labels)
}

// KeepStore cancels the decommissioning that RemoveStore started.
func (c *Client) KeepStore(ctx context.Context, id uint64) error {
	return c.update(ctx, http.MethodPost, pdhttp.StoreByID(id)+"/state", url.Values{"state": {"Up"}}, nil)
}

// RestartingStores returns the stores that were stopped gracefully, and are still away or have only just returned.
func (c *Client) RestartingStores(ctx context.Context) (ids []uint64, err error) {
	err = c.exchange(ctx, http.MethodGet, "stores/restarting", nil, nil, &ids)
	return ids, err
}

// LeaderlessRegions counts the regions that have a replica on the given store and no leader.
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

const unsafeRecoveryPath = "/pd/api/v1/admin/unsafe/remove-failed-stores"

// GiveUpStores starts unsafe recovery: it removes failed stores from the cluster and forces the regions that lost their quorum to
// continue with the surviving replicas. It returns these regions with their surviving replicas.
func (c *Client) GiveUpStores(ctx context.Context, ids []uint64) ([]pdhttp.RegionInfo, error) {
	body, err := json.Marshal(map[string][]uint64{"stores": ids})
	if err != nil {
		return nil, err
	}
	resp, err := c.request(ctx, http.MethodPost, unsafeRecoveryPath, nil, body)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	if err := responseError(resp, unsafeRecoveryPath); err != nil {
		return nil, err
	}
	var doc pdhttp.RegionsInfo
	err = decodeAnswer(resp, unsafeRecoveryPath, &doc)
	return doc.Regions, err
}

// Rescue is the state of the latest unsafe recovery.
type Rescue struct {
	Done bool `json:"done"`
	// Missing lists the unavailable stores that may hold replicas of the affected regions.
	Missing []uint64 `json:"missing_stores"`
	// Regions is the number of regions that lost their quorum, and Lost the number of those that lost all replicas.
	Regions int `json:"regions"`
	Lost    int `json:"lost_regions"`
	// Complete is the timestamp up to which the other regions have every commit. It is 0 if unknown, and until Done.
	Complete uint64 `json:"complete_ts"`
	// AwaitsLeases is set while the recovery waits for the schema leases of gateways to expire.
	AwaitsLeases bool `json:"awaits_leases"`
	// UnmetGroups lists the placement rule groups that the remaining stores cannot satisfy. It is empty until Done.
	UnmetGroups []string `json:"unmet_groups"`
}

// RescueStatus returns the state of the unsafe recovery that GiveUpStores has started.
func (c *Client) RescueStatus(ctx context.Context) (r Rescue, err error) {
	err = c.getJSON(ctx, unsafeRecoveryPath+"/show", nil, &r)
	return r, err
}

// RemovalObstacle returns what the removal of a store waits for, or "" if the placement driver names nothing.
func (c *Client) RemovalObstacle(ctx context.Context, store uint64) (string, error) {
	path := pdhttp.StoreByID(store) + "/removal"
	resp, err := c.request(ctx, http.MethodGet, path, nil, nil)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if err := responseError(resp, path); err != nil {
		return "", err
	}
	var doc struct {
		Obstacle string `json:"obstacle"`
	}
	err = decodeAnswer(resp, path, &doc)
	return doc.Obstacle, err
}

// update sends an HTTP request that changes state to the PD leader. doc is the JSON body, or nil for none. If PD rejects the
// request, the error is PD's message.
func (c *Client) update(ctx context.Context, method, path string, query url.Values, doc any) error {
	var body []byte
	if doc != nil {
		text, err := json.Marshal(doc)
		if err != nil {
			return fmt.Errorf("request %s to the placement driver: %w", path, err)
		}
		body = text
	}
	resp, err := c.request(ctx, method, path, query, body)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return responseError(resp, path)
}

// responseError returns nil for status 200. Otherwise it returns PD's message, or the HTTP status for a server error or an empty
// body.
func responseError(resp *http.Response, path string) error {
	if resp.StatusCode == http.StatusOK {
		return nil
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, 4096))
	if err != nil || resp.StatusCode >= http.StatusInternalServerError || len(text) == 0 {
		return fmt.Errorf("request %s to the placement driver: %s", path, resp.Status)
	}
	return errors.New(strings.TrimSpace(string(text)))
}

// IsDuplicatedAddress reports whether err means that a store could not register because another store has its address.
func IsDuplicatedAddress(err error) bool { return hasType(err, pdpb.ErrorType_DUPLICATED_ENTRY) }

// IsRemovedStore reports whether err means that the store has been removed from the cluster (it is a tombstone).
func IsRemovedStore(err error) bool { return hasType(err, pdpb.ErrorType_STORE_TOMBSTONE) }

func hasType(err error, t pdpb.ErrorType) bool {
	var e *Error
	return errors.As(err, &e) && e.Pb.Type == t
}
