package process

import (
	"context"
	"encoding/json"
	"log/slog"
	"net/http"
	"runtime/metrics"
	"sync"
	"sync/atomic"

	"github.com/scree-db/scree/server/monitor"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/sql-gateway/cluster/peers"
	"github.com/scree-db/scree/sql-gateway/observe/diagnosis"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

// activity is the history of the process, and its HTTP page. The pointers are nil while the process starts.
type activity struct {
	recorder atomic.Pointer[history.Recorder]
	peers    atomic.Pointer[peers.Cluster] // stays nil without a gateway
}

// start records until stop is called.
func (a *activity) start(c *Config, o Options, dir *dataDir, cluster *node.Cluster, log *slog.Logger) (stop func()) {
	self := history.Process{Name: cluster.PDAddr(), Release: o.Build.Version, Started: cluster.Clock().Now()}
	for _, s := range cluster.Stores() {
		self.Name, self.Stores = s.Addr(), append(self.Stores, s.ID())
	}
	if o.Roles.Gateway && c.Storage.sql() {
		self.Name = c.advertised(MySQLPort)
	}
	recorder := history.Open(history.Options{
		Process: self, Dir: dir.history(), Now: cluster.Clock().Now, Reached: cluster.Clock().Reached, Log: log,
	})
	a.recorder.Store(recorder)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { recorder.Run(ctx) })
	running.Go(func() {
		(&monitor.Monitor{History: recorder, Cluster: cluster, Memory: occupiedMemory, Log: log}).Run(ctx)
	})
	return func() { cancel(); running.Wait() }
}

func occupiedMemory() int64 {
	own := []metrics.Sample{{Name: "/memory/classes/total:bytes"}, {Name: "/memory/classes/heap/released:bytes"}}
	metrics.Read(own)
	return int64(own[0].Value.Uint64()-own[1].Value.Uint64()) + outsideHeap()
}

// ServeHTTP answers a history.Query. Only gateways get the keys of locked rows, because they apply their users' privileges.
func (a *activity) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	q, err := history.ParseQuery(r.URL.Query())
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	recorder, gateways := a.recorder.Load(), a.peers.Load()
	if recorder == nil {
		http.Error(w, "the process is starting", http.StatusServiceUnavailable)
		return
	}
	x, err := recorder.Read(r.Context(), q)
	if err == nil {
		if gateways == nil || !gateways.IsHistoryRequest(r.Context(), r.URL.Query().Get(diagnosis.SignatureParameter)) {
			x.Restrict(history.Viewer{All: true})
		}
		w.Header().Set("Content-Type", "application/json")
		err = json.NewEncoder(w).Encode(x)
	}
	if err != nil {
		slog.Debug("the client of a request for the history has left", "err", err)
	}
}
