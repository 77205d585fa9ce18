package ttlworker

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/scree-db/scree/storage/kvclient"
)

// statePrefix begins the keys of States, by table id.
const statePrefix = "m_ttl_"

const (
	// historyTime is how long jobs are remembered, and historyMax how many of a table.
	historyTime = 90 * 24 * time.Hour
	historyMax  = 100
)

// Job is one search for expired rows of a table.
type Job struct {
	ID    string    `json:"id"`
	Owner string    `json:"owner"` // the gateway
	Start time.Time `json:"start"`
	// Expire is the time whose rows had just expired at Start.
	Expire time.Time `json:"expire"`
	// Seen is when the job has told last what it has done.
	Seen    time.Time `json:"seen"`
	Finish  time.Time `json:"finish"`
	Deleted uint64    `json:"deleted"`
	// Status is running, finished, cancelled, timeout (its gateway has died) or error.
	Status string `json:"status"`
	Error  string `json:"error,omitempty"`
}

// State is what is known of a table's jobs.
type State struct {
	Table    int64  `json:"table"`
	DB, Name string // when the last job began
	Current  *Job   `json:"current,omitempty"`
	Last     *Job   `json:"last,omitempty"`
	// History has those before Last, the latest first.
	History []Job `json:"history,omitempty"`
}

// end makes the current job the last one.
func (s *State) end(now time.Time, status string) {
	if s.Last != nil {
		s.History = slices.Insert(s.History, 0, *s.Last)
		s.History = slices.DeleteFunc(s.History, func(j Job) bool { return now.Sub(j.Finish) > historyTime })
		s.History = s.History[:min(len(s.History), historyMax)]
	}
	s.Last, s.Current = s.Current, nil
	s.Last.Finish, s.Last.Status = now, status
}

// Jobs lists all jobs that are remembered, the latest first.
func (s *State) Jobs() []Job {
	var out []Job
	for _, j := range []*Job{s.Current, s.Last} {
		if j != nil {
			out = append(out, *j)
		}
	}
	return append(out, s.History...)
}

func stateKey(table int64) []byte {
	return binary.BigEndian.AppendUint64([]byte(statePrefix), uint64(table))
}

// Load reads the states of all tables.
func Load(ctx context.Context, c *kvclient.Client) (map[int64]State, error) {
	txn, err := c.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	it := txn.Scan(ctx, kvclient.KeyRange{Start: []byte(statePrefix), End: append([]byte(statePrefix), 0xff)}, false)
	defer it.Close()
	out := map[int64]State{}
	for {
		_, val, ok, err := it.Next()
		if err != nil || !ok {
			return out, err
		}
		var s State
		if err := json.Unmarshal(val, &s); err != nil {
			return nil, fmt.Errorf("record of a TTL job: %w", err)
		}
		out[s.Table] = s
	}
}

func save(ctx context.Context, c *kvclient.Client, s State) error {
	val, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return write(ctx, c, func(txn *kvclient.Txn) error { return txn.Set(stateKey(s.Table), val) })
}

func remove(ctx context.Context, c *kvclient.Client, table int64) error {
	return write(ctx, c, func(txn *kvclient.Txn) error { return txn.Delete(stateKey(table)) })
}

func write(ctx context.Context, c *kvclient.Client, do func(*kvclient.Txn) error) error {
	txn, err := c.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	if err := do(txn); err != nil {
		return err
	}
	return txn.Commit(ctx)
}
