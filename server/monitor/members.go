package monitor

import (
	"context"
	"slices"
	"strings"

	pdhttp "github.com/tikv/pd/client/http"

	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

// memberWatch records what the placement driver of this process sees while it leads. A process that has died cannot say so itself.
type memberWatch struct {
	*Monitor
	leads      bool
	failures   int // consecutive
	leaderless condition
	silent     map[int64]*condition // by store
	restarts   restarts
}

func (w *memberWatch) poll(ctx context.Context) {
	bounded, cancel := context.WithTimeout(ctx, overload.Stretch(slowInterval))
	defer cancel()
	_, leader, err := w.Cluster.PD().Members(bounded)
	if ctx.Err() != nil {
		return
	}
	if w.failures++; err == nil && leader != nil {
		w.failures = 0
	}
	w.leaderless.set(w.History, history.Fault, w.failures > 1,
		"The process reaches no leading placement driver.", "The process reaches a leading placement driver again.")
	own, led := w.Cluster.PDAddr(), w.leads
	w.leads = slices.ContainsFunc(leader.GetClientUrls(), func(url string) bool { return strings.HasSuffix(url, "://"+own) })
	if !w.leads {
		clear(w.silent)
		return
	}
	if !led {
		w.History.Event(history.Election, "The placement driver at %s became the leader.", own)
	}
	stores, err := w.Cluster.PD().StoreInfos(bounded)
	if err != nil {
		w.Log.Debug("cannot list the stores", "err", err)
	}
	if w.restarts.refresh(ctx, slices.ContainsFunc(stores, isSilent)); ctx.Err() != nil {
		return
	}
	for _, info := range stores {
		s := info.Store
		if w.restarts.has(uint64(s.ID)) {
			continue
		}
		if w.silent[s.ID] == nil {
			w.silent[s.ID] = new(condition)
		}
		w.silent[s.ID].set(w.History, history.Fault, isSilent(info),
			"Store %d at %s is down or unreachable.", "Store %d at %s is up again.", s.ID, s.Address)
	}
}

func isSilent(s pdhttp.StoreInfo) bool {
	return s.Store.StateName == "Disconnected" || s.Store.StateName == "Down"
}
