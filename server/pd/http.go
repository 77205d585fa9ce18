package pd

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/server/hotspot"
	"github.com/scree-db/scree/server/pd/cluster"
)

// apiPrefix begins the paths of PD's HTTP interface.
const apiPrefix = "/pd/api/v1/"

// regionsLimit is how many regions one request is answered with at most, unless it asks for all.
const regionsLimit = 10240

// apiAnswer makes the document that a request is answered with.
type apiAnswer func(r *http.Request) (any, error)

// handleAPI adds the part of PD's HTTP interface that looks at members, stores and regions.
func (s *Server) handleAPI(mux *authz.Mux) {
	member := func(path string, answer apiAnswer) {
		h := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			s.answer(w, r, answer)
		})
		mux.Handle(authz.Known, "GET "+apiPrefix+path, h)
	}
	handle := func(need authz.Need, path string, answer func(c *Core, r *http.Request) (any, error)) {
		h := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.answerLeading(w, r, answer) })
		mux.Handle(need, "GET "+apiPrefix+path, h)
	}
	member("health", func(r *http.Request) (any, error) { return s.health(r.Context()), nil })
	member("members", func(*http.Request) (any, error) {
		m := s.listMembers()
		return map[string]any{"members": m.all, "leader": m.leader, "etcd_leader": m.etcdLeader}, nil
	})
	mux.Handle(authz.Member, "POST "+apiPrefix+claimPath, http.HandlerFunc(s.serveClaim))
	handle(authz.Known, "version", func(c *Core, _ *http.Request) (any, error) { return c.versionInfo(), nil })
	handle(authz.Known, "stores", func(c *Core, _ *http.Request) (any, error) { return c.storesInfo(), nil })
	handle(authz.Known, "stores/restarting", func(c *Core, _ *http.Request) (any, error) { return c.RestartingStores(), nil })
	handle(authz.Known, "zones", func(c *Core, r *http.Request) (any, error) { return s.zones(r.Context(), c), nil })
	handle(authz.Known, "store/{id}", func(c *Core, r *http.Request) (any, error) { return c.storeInfo(r.PathValue("id")) })
	handle(authz.Known, "store/{id}/removal", removalStatus)
	handle(authz.Known, "store/{id}/missing-replicas", missingReplicas)
	change := func(route, done string, do func(c *Core, r *http.Request) error) {
		method, path, _ := strings.Cut(route, " ")
		h := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			s.answerLeading(w, r, func(c *Core, r *http.Request) (any, error) { return done, do(c, r) })
		})
		mux.Handle(authz.Admin, method+" "+apiPrefix+path, h)
	}
	change("DELETE store/{id}", "The store is set as Offline.", onStore((*Core).RemoveStore))
	change("POST store/{id}/state", "The store's state is updated.", setStoreState)
	change("POST store/{id}/label", "The store's label is updated.", labelStore)
	change("DELETE stores/remove-tombstone", "Remove tombstone successfully.", func(c *Core, r *http.Request) error { return c.RemoveTombstones(r.Context()) })
	giveUp := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.answerLeading(w, r, giveUpStores) })
	mux.Handle(authz.Admin, "POST "+apiPrefix+"admin/unsafe/remove-failed-stores", giveUp)
	handle(authz.Admin, "admin/unsafe/remove-failed-stores/show", func(c *Core, _ *http.Request) (any, error) { return c.RescueStatus(), nil })
	handle(authz.Known, "config/placement-rule", placementRules)
	change("POST config/placement-rule", "Update rules and groups successfully.", setPlacementRules)
	handle(authz.Known, "regions/replicated", replicatedState)
	handle(authz.Admin, "hotspot/regions/read", hotRegions(func(l hotspot.Load) hotspot.Flow { return l.Read }))
	handle(authz.Admin, "hotspot/regions/write", hotRegions(func(l hotspot.Load) hotspot.Flow { return l.Write }))
	handle(authz.Admin, "regions", func(c *Core, _ *http.Request) (any, error) { return regionsInfo(c.scanInfo(nil, nil, 0)), nil })
	handle(authz.Admin, "regions/key", regionsByKey)
	handle(authz.Admin, "regions/store/{id}", func(c *Core, r *http.Request) (any, error) { return c.regionsOfStore(r.PathValue("id")) })
	handle(authz.Admin, "region/id/{id}", func(c *Core, r *http.Request) (any, error) { return c.regionInfoByID(r.PathValue("id")) })
	handle(authz.Admin, "region/key/{key}", func(c *Core, r *http.Request) (any, error) { return c.regionInfoAt([]byte(r.PathValue("key"))) })
	for _, rt := range slices.Concat(schedulingRoutes, configRoutes, s.upgradeRoutes()) {
		method, path, _ := strings.Cut(rt.pattern, " ")
		h := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.answerLeading(w, r, rt.answer) })
		mux.Handle(rt.need, method+" "+apiPrefix+path, h)
	}
	s.handleMember(mux)
	s.handleNodes(mux)
}

// onStore is a change to the store that the path names.
func onStore(do func(*Core, context.Context, uint64) error) func(*Core, *http.Request) error {
	return func(c *Core, r *http.Request) error {
		id, err := parseID(r.PathValue("id"))
		if err != nil {
			return err
		}
		return do(c, r.Context(), id)
	}
}

// setStoreState is what pd-ctl asks for to cancel a removal: ?state=Up.
func setStoreState(c *Core, r *http.Request) error {
	switch state := r.URL.Query().Get("state"); state {
	case "Up":
		return onStore((*Core).KeepStore)(c, r)
	case "Offline":
		return onStore((*Core).RemoveStore)(c, r)
	default:
		return fmt.Errorf("invalid state %q: want Up or Offline", state)
	}
}

// giveUpStores is asked for as by pd-ctl: {"stores": [1, 2]}.
func giveUpStores(c *Core, r *http.Request) (any, error) {
	var req struct {
		Stores []uint64 `json:"stores"`
	}
	if err := json.NewDecoder(r.Body).Decode(&req); err != nil {
		return nil, fmt.Errorf("stores to give up: %w", err)
	}
	if len(req.Stores) == 0 {
		return nil, errors.New("name the stores to give up")
	}
	lost, err := c.GiveUpStores(r.Context(), req.Stores)
	return regionsInfo(lost), err
}

// labelsMax bounds the labels of one request, in bytes.
const labelsMax = 64 << 10

// labelStore takes labels in the body, as pd-ctl sends them.
func labelStore(c *Core, r *http.Request) error {
	var labels map[string]string
	if err := json.NewDecoder(io.LimitReader(r.Body, labelsMax)).Decode(&labels); err != nil {
		return fmt.Errorf("labels: %w", err)
	}
	return onStore(func(c *Core, ctx context.Context, id uint64) error { return c.LabelStore(ctx, id, labels) })(c, r)
}

// errNotFound is answered with 404.
var errNotFound = errors.New("not found")

// answerLeading answers with what the leader knows, or sends the client there.
func (s *Server) answerLeading(w http.ResponseWriter, r *http.Request, answer func(*Core, *http.Request) (any, error)) {
	if core := s.Core(); core != nil {
		s.answer(w, r, func(r *http.Request) (any, error) { return answer(core, r) })
		return
	}
	s.redirect(w, r)
}

func (s *Server) answer(w http.ResponseWriter, r *http.Request, answer apiAnswer) {
	doc, err := answer(r)
	switch {
	case errors.Is(err, errNotFound):
		http.Error(w, err.Error(), http.StatusNotFound)
		return
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	w.Header().Set("Content-Type", "application/json; charset=UTF-8")
	enc := json.NewEncoder(w)
	enc.SetIndent("", "  ")
	if err := enc.Encode(doc); err != nil {
		s.o.Logger.Debug("write HTTP response", "path", r.URL.Path, "err", err)
	}
}

// redirect sends a client to the member that leads.
func (s *Server) redirect(w http.ResponseWriter, r *http.Request) {
	leader := s.listMembers().leader
	if leader == nil || leader.MemberId == s.elections.member {
		http.Error(w, "no placement driver leads at the moment", http.StatusServiceUnavailable)
		return
	}
	http.Redirect(w, r, leader.ClientUrls[0]+r.URL.RequestURI(), http.StatusTemporaryRedirect)
}

func (c *Core) versionInfo() any {
	c.mu.Lock()
	defer c.mu.Unlock()
	return map[string]string{"version": "v" + c.clusterVersionText()}
}

func parseID(text string) (uint64, error) {
	id, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("invalid id %q", text)
	}
	return id, nil
}

// regionsByKey lists regions from a key on: ?key=&end_key=&limit=, of which 0 or less is all.
func regionsByKey(c *Core, r *http.Request) (any, error) {
	q := r.URL.Query()
	limit := regionsLimit
	if text := q.Get("limit"); text != "" {
		n, err := strconv.Atoi(text)
		if err != nil {
			return nil, fmt.Errorf("invalid limit %q", text)
		}
		limit = max(n, 0)
	}
	return regionsInfo(c.scanInfo([]byte(q.Get("key")), []byte(q.Get("end_key")), limit)), nil
}

func regionsInfo(list []pdhttp.RegionInfo) *pdhttp.RegionsInfo {
	return &pdhttp.RegionsInfo{Count: int64(len(list)), Regions: list}
}

// scanInfo lists regions in key order, from the one with start on, as far as end; limit 0 is no bound.
func (c *Core) scanInfo(start, end []byte, limit int) (list []pdhttp.RegionInfo) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if r := c.regions.Find(start); r != nil {
		start = r.Meta.StartKey
	}
	c.regions.Ascend(start, func(r *cluster.Region) bool {
		if len(end) > 0 && string(r.Meta.StartKey) >= string(end) {
			return false
		}
		list = append(list, regionInfo(r))
		return limit == 0 || len(list) < limit
	})
	return list
}

func (c *Core) regionsOfStore(text string) (any, error) {
	id, err := parseID(text)
	if err != nil {
		return nil, err
	}
	all := c.scanInfo(nil, nil, 0)
	return regionsInfo(slices.DeleteFunc(all, func(r pdhttp.RegionInfo) bool {
		return !slices.ContainsFunc(r.Peers, func(p pdhttp.RegionPeer) bool { return uint64(p.StoreID) == id })
	})), nil
}

func (c *Core) regionInfoByID(text string) (any, error) {
	id, err := parseID(text)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if r := c.regions.Get(id); r != nil {
		return regionInfo(r), nil
	}
	return nil, fmt.Errorf("region %d: %w", id, errNotFound)
}

func (c *Core) regionInfoAt(key []byte) (any, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if r := c.regions.Find(key); r != nil {
		return regionInfo(r), nil
	}
	return nil, fmt.Errorf("region of key %x: %w", key, errNotFound)
}

// regionInfo is the region as PD's HTTP interface shows it.
func regionInfo(r *cluster.Region) pdhttp.RegionInfo {
	const mebibyte = 1 << 20
	info := pdhttp.RegionInfo{
		ID: int64(r.Meta.Id), StartKey: hexKey(r.Meta.StartKey), EndKey: hexKey(r.Meta.EndKey),
		Epoch:           pdhttp.RegionEpoch{ConfVer: int64(r.Meta.RegionEpoch.GetConfVer()), Version: int64(r.Meta.RegionEpoch.GetVersion())},
		ApproximateSize: int64((r.Size + mebibyte - 1) / mebibyte), ApproximateKeys: int64(r.Keys),
		Leader: peerInfo(r.Leader),
	}
	for _, p := range r.Meta.Peers {
		info.Peers = append(info.Peers, peerInfo(p))
	}
	for _, p := range r.Pending {
		info.PendingPeers = append(info.PendingPeers, peerInfo(p))
	}
	for _, d := range r.Down {
		info.DownPeers = append(info.DownPeers, pdhttp.RegionPeerStat{Peer: peerInfo(d.GetPeer()), DownSec: int64(d.GetDownSeconds())})
	}
	return info
}

func peerInfo(p *metapb.Peer) pdhttp.RegionPeer {
	return pdhttp.RegionPeer{ID: int64(p.GetId()), StoreID: int64(p.GetStoreId()), IsLearner: p.GetRole() == metapb.PeerRole_Learner}
}

func hexKey(key []byte) string { return strings.ToUpper(hex.EncodeToString(key)) }

func (c *Core) storesInfo() *pdhttp.StoresInfo {
	c.mu.Lock()
	defer c.mu.Unlock()
	info := new(pdhttp.StoresInfo)
	for _, s := range c.stores {
		if s.Meta.State != metapb.StoreState_Tombstone {
			info.Stores = append(info.Stores, c.describeStore(s))
		}
	}
	slices.SortFunc(info.Stores, func(a, b pdhttp.StoreInfo) int { return int(a.Store.ID - b.Store.ID) })
	info.Count = len(info.Stores)
	return info
}

func (c *Core) storeInfo(text string) (any, error) {
	id, err := parseID(text)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if s := c.stores[id]; s != nil {
		return c.describeStore(s), nil
	}
	return nil, fmt.Errorf("store %d: %w", id, errNotFound)
}

func (c *Core) describeStore(s *cluster.Store) pdhttp.StoreInfo {
	info := pdhttp.StoreInfo{
		Store: pdhttp.MetaStore{
			ID: int64(s.Meta.Id), Address: s.Meta.Address, State: int64(s.Meta.State), StateName: c.stateName(s), Version: s.Meta.Version,
			StatusAddress: s.Meta.StatusAddress, GitHash: s.Meta.GitHash, StartTimestamp: s.Meta.StartTimestamp,
		},
		Status: pdhttp.StoreStatus{
			Capacity: sizeText(s.Stats.GetCapacity()), Available: sizeText(s.Stats.GetAvailable()),
			LeaderCount: c.regions.Led(s.Meta.Id).Count, LeaderWeight: 1,
			RegionCount: c.regions.Held(s.Meta.Id).Count, RegionWeight: 1, RegionSize: int64(s.Stats.GetUsedSize() >> 20),
			StartTS: time.Unix(s.Meta.StartTimestamp, 0), LastHeartbeatTS: s.LastHeartbeat,
			Uptime: c.now().Sub(time.Unix(s.Meta.StartTimestamp, 0)).Truncate(time.Second).String(),
		},
	}
	for _, l := range s.Meta.Labels {
		info.Store.Labels = append(info.Store.Labels, pdhttp.StoreLabel{Key: l.Key, Value: l.Value})
	}
	return info
}

// stateName is Up, Offline or Tombstone, and of those that should be up Disconnected or Down where nothing is heard. A store that stops is
// Disconnected at once.
func (c *Core) stateName(s *cluster.Store) string {
	switch {
	case !s.Serving() || c.view().Connected(s) && !s.Stats.GetIsStopping():
		return s.Meta.State.String()
	case c.view().DownTooLong(s):
		return "Down"
	}
	return "Disconnected"
}

// sizeText is a number of bytes with a unit, as PD writes it.
func sizeText(n uint64) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB"}
	v, i := float64(n), 0
	for ; v >= 1024 && i < len(units)-1; i++ {
		v /= 1024
	}
	return strconv.FormatFloat(v, 'g', 4, 64) + units[i]
}
