package pd

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/server/authz"
	"github.com/scree-db/scree/server/pd/schedule"
)

// route is a part of PD's HTTP interface that the leader answers.
type route struct {
	pattern string // the method, and the path below apiPrefix
	need    authz.Need
	answer  func(*Core, *http.Request) (any, error)
}

const evictLeaderConfig = "scheduler-config/" + schedule.EvictLeader

// schedulingRoutes show and steer scheduling, with PD's paths and documents.
var schedulingRoutes = []route{
	{"GET operators", authz.Known, listOperators},
	{"GET operators/{id}", authz.Known, regionOperator},
	{"GET schedulers", authz.Known, listSchedulers},
	{"POST schedulers", authz.Admin, createScheduler},
	{"POST schedulers/{name}", authz.Admin, pauseScheduler},
	{"DELETE schedulers/{name}", authz.Admin, deleteScheduler},
	{"GET checker/{name}", authz.Known, checkerStatus},
	{"POST checker/{name}", authz.Admin, pauseChecker},
	{"GET " + evictLeaderConfig + "/list", authz.Known, listEvictedStores},
	{"POST " + evictLeaderConfig + "/config", authz.Admin, createScheduler},
	{"DELETE " + evictLeaderConfig + "/delete/{id}", authz.Admin, func(c *Core, r *http.Request) (any, error) {
		return admitLeaders(c, r, r.PathValue("id"))
	}},
}

// requestMax bounds the body of a request, in bytes.
const requestMax = 64 << 10

func decodeBody(r *http.Request, doc any) error {
	dec := json.NewDecoder(io.LimitReader(r.Body, requestMax))
	dec.UseNumber()
	if err := dec.Decode(doc); err != nil {
		return fmt.Errorf("invalid request body: %w", err)
	}
	return nil
}

// operatorObject is PD's form of an operator for ?object=1. The last three fields are Scree's.
type operatorObject struct {
	Desc        string              `json:"desc"`
	Brief       string              `json:"brief"`
	RegionID    uint64              `json:"region_id"`
	RegionEpoch *metapb.RegionEpoch `json:"region_epoch"`
	Kind        string              `json:"kind"`
	Reason      string              `json:"reason"`
	Step        string              `json:"step"`
	CreateTime  time.Time           `json:"create_time"`
}

func operatorText(op schedule.Running) string {
	epoch := op.Region.RegionEpoch
	return fmt.Sprintf("%s {%s} (kind:%s, region:%d(%d, %d), createAt:%s, steps:[%s], reason:%s)", op.Desc, op.Brief, op.Kind,
		op.Region.Id, epoch.GetVersion(), epoch.GetConfVer(), op.Since.UTC(), op.Step, op.Reason)
}

// listOperators answers with a line of text for each operator, or an object for ?object=1. ?kind= selects kinds.
func listOperators(c *Core, r *http.Request) (any, error) {
	query, list := r.URL.Query(), []any{}
	for _, op := range c.Operators() {
		switch {
		case query.Has("kind") && !slices.Contains(query["kind"], op.Kind):
		case query.Has("object"):
			list = append(list,
				operatorObject{op.Desc, op.Brief, op.Region.Id, op.Region.RegionEpoch, op.Kind, op.Reason, op.Step, op.Since})
		default:
			list = append(list, operatorText(op))
		}
	}
	return list, nil
}

func regionOperator(c *Core, r *http.Request) (any, error) {
	id, err := parseID(r.PathValue("id"))
	if err != nil {
		return nil, err
	}
	for _, op := range c.Operators() {
		if op.Region.Id == id {
			return "status: RUNNING, operator: " + operatorText(op), nil
		}
	}
	return nil, notFoundError(fmt.Sprintf("operator not found for region %d", id))
}

// listSchedulers answers with names. ?status=paused selects the paused ones, and &timestamp=true adds their times.
func listSchedulers(c *Core, r *http.Request) (any, error) {
	query, s, list := r.URL.Query(), c.Steering(), []any{}
	status := query.Get("status")
	if !slices.Contains([]string{"", "paused", "disabled"}, status) {
		return nil, fmt.Errorf("invalid status %q: want paused or disabled", status)
	}
	for _, name := range s.Schedulers() {
		pause, isPaused := s.Pauses[name]
		switch {
		case status == "disabled", status == "paused" && !isPaused: // no scheduler can be disabled
		case status == "paused" && query.Has("timestamp"):
			list = append(list, map[string]any{"name": name, "paused_at": pause.PausedAt, "resume_at": pause.ResumeAt})
		default:
			list = append(list, name)
		}
	}
	return list, nil
}

// createScheduler evicts the leaders of a store: {"name": "evict-leader-scheduler", "store_id": 1}.
func createScheduler(c *Core, r *http.Request) (any, error) {
	var req struct {
		Name   string `json:"name"`
		Store  uint64 `json:"store_id"`
		Ranges []any  `json:"ranges"`
	}
	if err := decodeBody(r, &req); err != nil {
		return nil, err
	}
	switch isEviction := req.Name == schedule.EvictLeader || strings.Contains(r.Pattern, evictLeaderConfig); {
	case !isEviction && slices.Contains(c.Steering().Schedulers(), req.Name):
		return nil, fmt.Errorf("scheduler existed: %s", req.Name)
	case !isEviction:
		return nil, fmt.Errorf("scheduler %q is not supported", req.Name)
	case req.Store == 0:
		return nil, errors.New("missing store id")
	case len(req.Ranges) > 0:
		return nil, errors.New("evicting the leaders of key ranges is not supported")
	}
	return "The scheduler is created.", c.EvictLeaders(r.Context(), req.Store)
}

// deleteScheduler ends all evictions, or one if the name has a store ID appended.
func deleteScheduler(c *Core, r *http.Request) (any, error) {
	name := r.PathValue("name")
	if store, ok := strings.CutPrefix(name, schedule.EvictLeader+"-"); ok {
		return admitLeaders(c, r, store)
	}
	switch {
	case name == schedule.EvictLeader:
		return schedulerRemoved, c.AdmitLeaders(r.Context(), 0)
	case slices.Contains(c.Steering().Schedulers(), name):
		return nil, fmt.Errorf("removing %s is not supported: pause it instead", name)
	}
	return nil, notFoundError(fmt.Sprintf("scheduler not found: %q", name))
}

const schedulerRemoved = "The scheduler is removed."

func admitLeaders(c *Core, r *http.Request, store string) (any, error) {
	id, err := parseID(store)
	if err != nil || id == 0 {
		return nil, fmt.Errorf("invalid store id %q", store)
	}
	return schedulerRemoved, c.AdmitLeaders(r.Context(), id)
}

// listEvictedStores answers with the key range that each store must not lead, which is always the whole key space.
func listEvictedStores(c *Core, _ *http.Request) (any, error) {
	ranges := make(map[uint64][]map[string]string)
	for _, id := range c.Steering().Evicted {
		ranges[id] = []map[string]string{{"start-key": "", "end-key": ""}}
	}
	if len(ranges) == 0 {
		return nil, notFoundError("scheduler not found: " + schedule.EvictLeader)
	}
	return map[string]any{"store-id-ranges": ranges}, nil
}

func pauseScheduler(c *Core, r *http.Request) (any, error) {
	return "Pause or resume the scheduler successfully.", pause(c, r, r.PathValue("name"))
}

func pauseChecker(c *Core, r *http.Request) (any, error) {
	name, err := checkerName(r)
	if err != nil {
		return nil, err
	}
	return "Pause or resume the checker successfully.", pause(c, r, name)
}

// pauseMax is the longest pause, in seconds: a century. Longer ones would overflow a time.Duration.
const pauseMax = 100 * 365 * 24 * 3600

// pause reads {"delay": SECONDS}, in which 0 resumes.
func pause(c *Core, r *http.Request, name string) error {
	var req struct {
		Delay *int64 `json:"delay"`
	}
	if err := decodeBody(r, &req); err != nil {
		return err
	}
	switch {
	case req.Delay == nil:
		return errors.New("missing pause time")
	case *req.Delay < 0:
		return errors.New("delay cannot be negative")
	}
	return c.PauseScheduling(r.Context(), name, time.Duration(min(*req.Delay, pauseMax))*time.Second)
}

// checkerName returns the full name of the checker in the path, where PD writes merge for merge-checker.
func checkerName(r *http.Request) (string, error) {
	name := r.PathValue("name") + "-checker"
	if !slices.Contains(schedule.Checkers(), name) {
		return "", notFoundError(fmt.Sprintf("checker not found: %q; want merge, replica, rule or split", r.PathValue("name")))
	}
	return name, nil
}

// checkerStatus answers with {"paused": false}. A paused checker also has resume_at, which is Scree's.
func checkerStatus(c *Core, r *http.Request) (any, error) {
	name, err := checkerName(r)
	if pause, isPaused := c.Steering().Pauses[name]; isPaused {
		return map[string]any{"paused": true, "resume_at": pause.ResumeAt}, err
	}
	return map[string]any{"paused": false}, err
}
