package matview

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/historytoken"
	"github.com/scree-db/scree/storage/kvclient"
)

// State is the record that describes the stored rows of a view.
type State struct {
	Fingerprint string `json:"fingerprint"`
	// Token is the history token that the build has acquired for the tables and the stored rows.
	Token string `json:"token"`
	// TS is the timestamp as of which the rows are the view's groups. It is 0 during a build, and after a failed one.
	TS uint64 `json:"ts"`
	// Written is the start timestamp of the transaction that wrote the record, so no two records are equal. A build renews it.
	Written  uint64 `json:"written"`
	Building bool   `json:"building,omitempty"`
	// Error is the reason why the last build has failed.
	Error string `json:"error,omitempty"`

	Rows  int64 `json:"rows"`
	Bytes int64 `json:"bytes"`
	// RowsRead is the progress of the latest build.
	RowsRead int64 `json:"rows_read"`
	Builds   int64 `json:"builds"`
	// Changes counts the row versions that refreshes have applied, and Spent is the time of all refreshes and builds.
	Changes int64         `json:"changes"`
	Spent   time.Duration `json:"spent"`

	stored []byte // the record as it was read; nil if there is none
	held   bool   // Token was not revoked when ReadStates returned the record
}

// stateKey precedes the rows of a view, in the same region as the first of them.
func stateKey(view int64) []byte { return append(tablekey.IndexPrefix(view, 1), "state"...) }

// ReadStates returns the states of views in a snapshot. That of a view that has never been built is zero.
func ReadStates(ctx context.Context, at *kvclient.Snapshot, etcd clientv3.KV, views ...int64) ([]State, error) {
	var (
		reader errgroup.Group
		tokens []string
	)
	reader.Go(func() (err error) {
		tokens, err = historytoken.Held(ctx, etcd, views...)
		return err
	})
	states, err := readRecords(ctx, at, views...)
	if err := errors.Join(err, reader.Wait()); err != nil {
		return nil, err
	}
	for i, token := range tokens {
		states[i].held = token != "" && token == states[i].Token
	}
	return states, nil
}

func readRecords(ctx context.Context, at *kvclient.Snapshot, views ...int64) ([]State, error) {
	keys := make([][]byte, len(views))
	for i, id := range views {
		keys[i] = stateKey(id)
	}
	found, err := at.BatchGet(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read the states of materialized views: %w", err)
	}
	states := make([]State, len(views))
	for i, key := range keys {
		if states[i], err = decodeState(found[string(key)]); err != nil {
			return nil, fmt.Errorf("state of materialized view %d: %w", views[i], err)
		}
	}
	return states, nil
}

func decodeState(stored []byte) (s State, err error) {
	if s.stored = stored; stored != nil {
		err = json.Unmarshal(stored, &s)
	}
	return s, err
}

// Serves reports whether the stored rows are complete and those of a definition with the given fingerprint, and whether the
// versions of its tables have all changes since.
func (s *State) Serves(fingerprint string) bool {
	return s.TS != 0 && s.held && s.Fingerprint == fingerprint
}

// buildID identifies the build from which rows descend.
type buildID struct {
	fingerprint, token string
	number             int64
}

func (s *State) build() buildID { return buildID{s.Fingerprint, s.Token, s.Builds} }

// hasBuilder reports whether a build is running at the timestamp now.
func (s *State) hasBuilder(now uint64) bool {
	return s.Building && tso.Add(s.Written, buildLease) > now
}

// errSuperseded means that another writer has changed the state of a view.
var errSuperseded = errors.New("another build or refresh of the materialized view has taken over")

// writer changes the rows and the state of a view for as long as no other writer does. It is safe for concurrent use.
type writer struct {
	client *kvclient.Client
	view   int64

	mu    sync.Mutex
	state State // as last read or written
	// force makes the next commit replace whatever state there is.
	force bool
}

// commit runs change in a transaction that also writes the changed state. change may run more than once.
func (w *writer) commit(ctx context.Context, change func(*kvclient.Txn, *State) error) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	var next State
	err := w.client.Update(ctx, func(txn *kvclient.Txn) error {
		stored, err := txn.Get(ctx, stateKey(w.view))
		if err != nil {
			return err
		}
		if !w.force && !bytes.Equal(stored, w.state.stored) {
			return errSuperseded
		}
		if next, err = decodeState(stored); err != nil {
			return err
		}
		if err := change(txn, &next); err != nil {
			return err
		}
		next.Written = txn.StartTS()
		if next.stored, err = json.Marshal(next); err != nil {
			return err
		}
		return txn.Set(stateKey(w.view), next.stored)
	})
	if err == nil {
		w.state, w.force = next, false
	}
	return err
}

// snapshot returns a current snapshot, unless another writer has changed the view. Its rows are therefore those that w expects.
func (w *writer) snapshot(ctx context.Context) (*kvclient.Snapshot, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now, err := w.client.TS(ctx)
	if err != nil {
		return nil, err
	}
	at := w.client.Snapshot(now)
	states, err := readRecords(ctx, at, w.view)
	if err == nil && !bytes.Equal(states[0].stored, w.state.stored) {
		err = errSuperseded
	}
	return at, err
}
