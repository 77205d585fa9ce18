package replica

import (
	"context"
	"time"

	"github.com/scree-db/scree/storage/kvclient"
)

// State is what is known of a channel that runs, or has run. The gateway that runs it stores it every second if it has changed.
type State struct {
	Gateway string `json:"gateway"`
	// Generation is that of the channel when it was started.
	Generation int       `json:"generation"`
	Updated    time.Time `json:"updated"`

	// Connected: the source sends its log. Applying: what it sends is applied.
	Connected bool `json:"connected"`
	Applying  bool `json:"applying"`
	// ServerID and ServerUUID are the source's.
	ServerID   uint32 `json:"server_id,omitempty"`
	ServerUUID string `json:"server_uuid,omitempty"`
	// Read is how far the log has been read.
	Read Position `json:"read"`
	// Applied is how far everything was applied when the state was stored.
	Applied Position `json:"applied"`
	// Behind is how old the transactions are that are being applied; 0 when all are.
	Behind time.Duration `json:"behind"`

	// Failed: the channel does not go on until it is started again.
	Failed   bool     `json:"failed,omitempty"`
	IOError  *Failure `json:"io_error,omitempty"`
	SQLError *Failure `json:"sql_error,omitempty"`
}

// Failure is the last error of its kind.
type Failure struct {
	Code    uint16    `json:"code"`
	Message string    `json:"message"`
	Time    time.Time `json:"time"`
}

// Status is all that SHOW REPLICA STATUS tells of a channel.
type Status struct {
	Channel *Channel
	State   State
	// Applied is how far everything is applied, as of the last report.
	Applied Position
}

// Statuses reads those of all channels, by name.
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
		if out[i].Applied = p.Low; out[i].State.Applied.Seq > p.Low.Seq {
			out[i].Applied = out[i].State.Applied
		}
	}
	return out, nil
}

// HasFailed reports whether the channel has stopped with an error since it was started.
func (s *Status) HasFailed() bool {
	return s.State.Failed && s.State.Generation == s.Channel.Generation
}

// goesOn reports whether a channel is to run: it was started in this cluster, and has not failed since.
func (s *Status) goesOn(cluster uint64) bool {
	return s.Channel.Run && s.Channel.Cluster == cluster && !s.HasFailed()
}
