package ttlworker

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/storage/kvclient"
)

// statePrefix is the key prefix of State records. The table ID follows it.
const statePrefix = "m_ttl_"

const (
	// historyRetention is how long finished jobs are kept. historyMax is the maximum length of a table's history.
	historyRetention = 90 * 24 * time.Hour
	historyMax       = 100
)

// Job is one pass that deletes the expired rows of a table.
type Job struct {
	ID    string    `json:"id"`
	Owner string    `json:"owner"` // ID of the gateway that runs the job
	Start time.Time `json:"start"`
	// Expire is the expiry cutoff: rows with this time had just expired at Start.
	Expire time.Time `json:"expire"`
	// Seen is the time of the job's last heartbeat, which saves its progress.
	Seen    time.Time `json:"seen"`
	Finish  time.Time `json:"finish"`
	Deleted uint64    `json:"deleted"`
	// Status is running, finished, cancelled, timeout (the owner has died) or error.
	Status string `json:"status"`
	Error  string `json:"error,omitempty"`
}

// State is the stored record of a table's TTL jobs.
type State struct {
	Table    int64  `json:"table"`
	DB, Name string // as of the start of the latest job
	Current  *Job   `json:"current,omitempty"`
	Last     *Job   `json:"last,omitempty"`
	// History lists the jobs before Last, newest first.
	History []Job `json:"history,omitempty"`
}

// finishCurrent ends the current job with status and makes it Last. It moves the previous Last to the history and trims the
// history.
func (s *State) finishCurrent(now time.Time, status string) {
	if s.Last != nil {
		s.History = slices.Insert(s.History, 0, *s.Last)
		s.History = slices.DeleteFunc(s.History, func(j Job) bool { return now.Sub(j.Finish) > historyRetention })
		s.History = s.History[:min(len(s.History), historyMax)]
	}
	s.Last, s.Current = s.Current, nil
	s.Last.Finish, s.Last.Status = now, status
}

// Jobs returns all recorded jobs, newest first.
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
			return nil, fmt.Errorf("decode TTL job state: %w", err)
		}
		out[s.Table] = s
	}
}

func saveState(ctx context.Context, c *kvclient.Client, s State) error {
	return kvutil.InTxn(ctx, c.Begin, func(txn *kvclient.Txn) error { return kvutil.SetJSON(txn, stateKey(s.Table), s) })
}

func deleteState(ctx context.Context, c *kvclient.Client, table int64) error {
	return kvutil.InTxn(ctx, c.Begin, func(txn *kvclient.Txn) error { return txn.Delete(stateKey(table)) })
}
