package console

import (
	"context"
	"embed"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"sync"

	"github.com/go-sql-driver/mysql"

	"github.com/scree-db/scree/executor/spill"
	"github.com/scree-db/scree/internal/charge"
	"github.com/scree-db/scree/internal/net/crosssite"
	"github.com/scree-db/scree/sql-gateway/observe/diagnosis"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// Server is the gateway behind the page.
type Server interface {
	// Connect makes a connection of MySQL's protocol for a client at an address; nil: on this machine. What a quiet one runs does not count as work
	// of clients.
	Connect(quiet bool, client net.Addr) (conn net.Conn, id uint64)
	// Kill ends the statement that a connection runs.
	Kill(id uint64)
	// Load is what was executed so far, and the connections that there are and that run a statement.
	Load() (done insight.Load, connected, running int)
	// History returns the activity history of the cluster.
	History() *diagnosis.Cluster
	// Diagnose explains a period to the user of an idle connection that has run a statement.
	Diagnose(ctx context.Context, id uint64, p history.Period) (*diagnosis.Report, error)
}

// Options configure a Console.
type Options struct {
	Server Server
	// Hosts are the names, beside addresses and localhost, that the page may be reached by.
	Hosts []string
	// Files is where files are until they are tables; nil: they cannot be sent.
	Files *spill.Dir
	// Memory is charged for large requests, and for reading files; nil: they are not limited.
	Memory charge.Account
	// Scheduling is nil if the page Scheduling is not supported.
	Scheduling *Scheduling
	// Traffic is what the gateway reads and writes; nil: there is no heat map.
	Traffic *insight.Traffic
	Logger  *slog.Logger // nil: discard
}

// Console serves the page. Close ends what it does in the background.
type Console struct {
	http.Handler
	server  Server
	log     *slog.Logger
	recent  *recent
	uploads *uploads
	memory  charge.Account
	links   sync.Map // of downloads: ticket to chan receiver
	mux     *http.ServeMux
}

//go:embed web
var files embed.FS

// New makes a console.
func New(o Options) (*Console, error) {
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	web, err := fs.Sub(files, "web")
	if err != nil {
		return nil, err
	}
	c := &Console{server: o.Server, memory: o.Memory, log: o.Logger, recent: newRecent(o.Server, o.Traffic), mux: http.NewServeMux()}
	c.Handler = crosssite.NewGuard(o.Hosts...).ProtectPage(http.HandlerFunc(c.serve))
	c.uploads = &uploads{dir: o.Files, memory: o.Memory, log: o.Logger, files: make(map[string]*upload)}
	c.mux.Handle("GET /", http.FileServerFS(web))
	c.mux.HandleFunc("GET /api/load", c.load)
	c.mux.HandleFunc("GET /api/cluster/load", c.loadOfCluster)
	c.mux.HandleFunc("GET /api/cluster/memory", c.memoryOfCluster)
	c.mux.HandleFunc("GET /api/cluster/running", c.runningInCluster)
	c.mux.HandleFunc("GET /api/activity", c.activity)
	c.mux.HandleFunc("GET /api/activity/slow", c.slowInPeriod)
	c.mux.HandleFunc("GET /api/heat", c.heat)
	c.mux.HandleFunc("GET /api/{view}", c.view)
	c.mux.HandleFunc("POST /api/query", c.query)
	c.mux.HandleFunc("POST /api/script", c.script)
	c.mux.HandleFunc("POST /api/summary", c.summary)
	c.mux.HandleFunc("POST /api/download", c.download)
	c.mux.HandleFunc("GET /download/{ticket}", c.receiveDownload)
	c.mux.HandleFunc("POST /api/kill", c.kill)
	c.mux.HandleFunc("POST /api/files", c.uploadFile)
	c.mux.HandleFunc("POST /api/files/{id}/survey", c.surveyFile)
	c.mux.HandleFunc("POST /api/files/{id}/load", c.loadFile)
	c.handleScheduling(o.Scheduling)
	c.handleZones(o.Scheduling)
	return c, nil
}

// Close ends what goes on in the background, and removes files that were sent.
func (c *Console) Close() {
	c.recent.close()
	c.uploads.close()
}

func (c *Console) load(w http.ResponseWriter, r *http.Request) {
	if err := c.mayLogIn(r); err != nil {
		c.fail(w, err)
		return
	}
	c.reply(w, http.StatusOK, c.recent.points(r.URL.Query().Get("period")))
}

func (c *Console) heat(w http.ResponseWriter, r *http.Request) {
	if err := c.mayLogIn(r); err != nil {
		c.fail(w, err)
		return
	}
	c.reply(w, http.StatusOK, c.recent.heat.forPeriod(r.URL.Query().Get("period")))
}

// reply sends a document.
func (c *Console) reply(w http.ResponseWriter, status int, doc any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	if err := json.NewEncoder(w).Encode(doc); err != nil {
		c.log.Debug("write console response", "err", err)
	}
}

// problem is what an error looks like.
type problem struct {
	Code    uint16 `json:"code,omitempty"`
	State   string `json:"state,omitempty"`
	Message string `json:"message"`
}

// errBadRequest is in the chain of errors about what is asked, not of what came of it.
var errBadRequest = errors.New("bad request")

// problemOf describes an error, with the status that belongs to it.
func problemOf(err error) (p problem, status int) {
	var known *mysql.MySQLError
	switch {
	case errors.As(err, &known) && known.Number == accessDenied:
		return problem{Code: known.Number, Message: known.Message}, http.StatusUnauthorized
	case errors.As(err, &known):
		return problem{known.Number, string(known.SQLState[:]), known.Message}, http.StatusUnprocessableEntity
	case errors.Is(err, errBadRequest), errors.Is(err, diagnosis.ErrPeriod):
		return problem{Message: err.Error()}, http.StatusBadRequest
	}
	return problem{Message: err.Error()}, http.StatusInternalServerError
}

// fail sends an error. One of log-in asks the browser for user and password.
func (c *Console) fail(w http.ResponseWriter, err error) {
	p, status := problemOf(err)
	if status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", `Basic realm="Scree, as a MySQL user", charset="UTF-8"`)
	}
	c.reply(w, status, p)
}

// accessDenied is MySQL's error of a log-in that failed.
const accessDenied = 1045
