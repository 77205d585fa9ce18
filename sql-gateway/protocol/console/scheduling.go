package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/go-sql-driver/mysql"
	parsermysql "github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/net/pdclient"
)

// Scheduling gives the page Scheduling access to the placement driver.
type Scheduling struct {
	PD *pdclient.Client
	// Administer runs an action if the user of an idle connection may administer the cluster, and audits it.
	Administer func(ctx context.Context, conn uint64, description string, action func() error) error
}

// handleScheduling adds the routes of the page Scheduling. Every user may see it, like the list of stores.
func (c *Console) handleScheduling(s *Scheduling) {
	c.mux.HandleFunc("GET /api/scheduling", func(w http.ResponseWriter, r *http.Request) {
		c.replyScheduling(w, r, s, c.mayLogIn)
	})
	c.mux.HandleFunc("POST /api/scheduling", func(w http.ResponseWriter, r *http.Request) {
		c.replyScheduling(w, r, s, func(r *http.Request) error { return c.steer(r, s) })
	})
}

// replyScheduling calls first, and answers with the state of scheduling if that succeeds.
func (c *Console) replyScheduling(w http.ResponseWriter, r *http.Request, s *Scheduling, first func(*http.Request) error) {
	var state struct {
		Schedulers []pdclient.Scheduler `json:"schedulers"`
		Operators  []pdclient.Operator  `json:"operators"`
	}
	err := errors.New("scheduling is not supported by this console")
	if s != nil {
		err = first(r)
	}
	if err == nil {
		state.Schedulers, err = s.PD.Schedulers(r.Context())
	}
	if err == nil {
		state.Operators, err = s.PD.Operators(r.Context())
	}
	if err != nil {
		c.fail(w, err)
		return
	}
	c.reply(w, http.StatusOK, state)
}

// steering is the body of POST /api/scheduling.
type steering struct {
	Action  string `json:"action"` // pause, resume, evict or admit
	Name    string `json:"name"`
	Seconds uint32 `json:"seconds"`
	Store   uint64 `json:"store"`
}

func (q steering) action(ctx context.Context, pd *pdclient.Client) (description string, run func() error) {
	switch d := time.Duration(q.Seconds) * time.Second; {
	case q.Action == "pause" && q.Name != "" && d > 0:
		return fmt.Sprintf("pause %s for %s", q.Name, d), func() error { return pd.PauseScheduler(ctx, q.Name, d) }
	case q.Action == "resume" && q.Name != "":
		return "resume " + q.Name, func() error { return pd.PauseScheduler(ctx, q.Name, 0) }
	case q.Action == "evict":
		return fmt.Sprintf("evict the leaders of store %d", q.Store), func() error { return pd.EvictLeaders(ctx, q.Store) }
	case q.Action == "admit":
		return fmt.Sprintf("admit leaders to store %d", q.Store), func() error { return pd.AdmitLeaders(ctx, q.Store) }
	}
	return "", nil
}

func (c *Console) steer(r *http.Request, s *Scheduling) error {
	var q steering
	if err := decode(r, &q); err != nil {
		return err
	}
	description, action := q.action(r.Context(), s.PD)
	if action == nil {
		return fmt.Errorf("%w: want pause with name and seconds, resume with name, or evict or admit with store", errBadRequest)
	}
	ses, err := c.openAuthorized(r)
	if err != nil {
		return err
	}
	defer ses.close()
	err = s.Administer(r.Context(), ses.id, description, action)
	if denied := new(parsermysql.SQLError); errors.As(err, &denied) {
		problem := &mysql.MySQLError{Number: denied.Code, Message: denied.Message}
		copy(problem.SQLState[:], denied.State)
		return problem
	}
	return err
}
