package replica

import (
	"context"
	"strings"
	"time"

	"github.com/scree-db/scree/storage/kvclient"
)

// State is the runtime state of a channel that is running or has run. The gateway that runs the channel stores it every second if
// it has changed.
type State struct {
	Gateway string `json:"gateway"`
	// Generation is the channel's generation when this run started.
	Generation int       `json:"generation"`
	Updated    time.Time `json:"updated"`

	// Connected is set while the source sends its log. Applying is set while the received transactions are applied.
	Connected bool `json:"connected"`
	Applying  bool `json:"applying"`
	// ServerID and ServerUUID identify the source.
	ServerID   uint32 `json:"server_id,omitempty"`
	ServerUUID string `json:"server_uuid,omitempty"`
	// Read is the position up to which the log has been read.
	Read Position `json:"read"`
	// Applied is the low-water mark when the state was stored.
	Applied Position `json:"applied"`
	// Behind is the replication lag: the age of the last applied transaction, or 0 if nothing is in flight.
	Behind time.Duration `json:"behind"`
	// Complete is a time before which all transactions of the source are applied. It is kept from one run to the next, and is zero
	// until the first transaction or heartbeat.
	Complete time.Time `json:"complete,omitzero"`

	// Failed is set if the channel has stopped with an error. It stays stopped until it is started again.
	Failed   bool     `json:"failed,omitempty"`
	IOError  *Failure `json:"io_error,omitempty"`
	SQLError *Failure `json:"sql_error,omitempty"`
}

// Failure is the last I/O or SQL error of a channel.
type Failure struct {
	Code    uint16    `json:"code"`
	Message string    `json:"message"`
	Time    time.Time `json:"time"`
}

// Status holds what SHOW REPLICA STATUS reports about a channel.
type Status struct {
	Channel *Channel
	State   State
	// Applied is the low-water mark, from the last report or from the progress records if they are newer. Once the channel is stopped,
	// its GTIDs include the transactions that are applied beyond it.
	Applied Position
}

// Statuses returns the status of every channel, sorted by name.
func Statuses(ctx context.Context, c *kvclient.Client) ([]Status, error) {
	channels, err := Channels(ctx, c)
	if err != nil || len(channels) == 0 {
		return nil, err
	}
	txn, err := c.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	out := make([]Status, len(channels))
	for i, ch := range channels {
		out[i].Channel = ch
		if _, err := getJSON(ctx, txn, stateKey(ch.Name), &out[i].State); err != nil {
			return nil, err
		}
		p, err := readProgress(ctx, txn, ch.Name)
		if err != nil {
			return nil, err
		}
		if out[i].Applied = p.applied(); out[i].State.Applied.Seq > p.Low.Seq {
			out[i].Applied = out[i].State.Applied
		}
		if !ch.Run {
			if out[i].Applied.GTIDs, err = withApplied(out[i].Applied.GTIDs, p.Done); err != nil {
				return nil, err
			}
		}
	}
	return out, nil
}

// withApplied adds transactions to a MySQL GTID set. It returns other sets unchanged: those of MariaDB cannot have gaps.
func withApplied(gtids string, done []appliedTxn) (string, error) {
	if len(done) == 0 || !strings.Contains(gtids, ":") {
		return gtids, nil
	}
	set, err := parseGTIDs(gtids)
	if err != nil {
		return "", err
	}
	for _, t := range done {
		if CheckGTIDs(t.ID) == nil { // a transaction without a GTID has its position as its ID
			if err := set.Update(t.ID); err != nil {
				return "", err
			}
		}
	}
	return set.String(), nil
}

// HasFailed reports whether the channel has stopped with an error since it was started.
func (s *Status) HasFailed() bool {
	return s.State.Failed && s.State.Generation == s.Channel.Generation
}

// shouldRun reports whether the channel was started in this cluster and has not been stopped or failed since.
func (s *Status) shouldRun(cluster uint64) bool {
	return s.Channel.Run && s.Channel.Cluster == cluster && !s.HasFailed()
}

// maxStatusAge is the age at which the stored state of a channel is stale. Its gateway is then considered dead.
const maxStatusAge = 10 * time.Second

// IsAlive reports whether State is that of a run that is still going on.
func (s *Status) IsAlive(now time.Time) bool {
	return s.Channel.Run && s.State.Generation == s.Channel.Generation && now.Sub(s.State.Updated) < maxStatusAge
}

// advance raises Complete to a time of the source. Events without a time have one at the very start of the Unix epoch.
func (s *State) advance(to time.Time) {
	if to.Unix() > 1 && to.After(s.Complete) {
		s.Complete = to
	}
}
