package replica

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/storage/kvclient"
)

// maxWarnings bounds the stored warnings of a channel.
const maxWarnings = 50

// warning says that a statement of the source may have left other values here.
type warning struct {
	// ID and Time are those of the source's transaction.
	ID      string    `json:"id"`
	Time    time.Time `json:"time"`
	Message string    `json:"message"`
}

// warningList has the latest warnings of a channel, oldest first. It is stored until the channel is dropped.
type warningList struct {
	Latest    []warning `json:"latest"`
	Discarded int       `json:"discarded,omitempty"`
}

func warningsKey(name string) []byte { return []byte(statePrefix + name + "\x00warnings") }

// storeFindings stores the warnings and the unverified tables of t's statement. It may be repeated for a statement.
func storeFindings(ctx context.Context, txn KV, channel string, t *Transaction) error {
	st := t.Statement
	return errors.Join(addWarnings(ctx, txn, channel, t.ID, st.Time, st.Warnings), storeUnverified(ctx, txn, channel, st))
}

// addWarnings stores the messages that the channel does not have for the transaction id. id is empty for those about a table.
func addWarnings(ctx context.Context, txn KV, channel, id string, at time.Time, messages []string) error {
	if len(messages) == 0 {
		return nil
	}
	var list warningList
	if _, err := getJSON(ctx, txn, warningsKey(channel), &list); err != nil {
		return err
	}
	for _, message := range messages {
		if !slices.ContainsFunc(list.Latest, func(w warning) bool { return w.ID == id && w.Message == message }) {
			list.Latest = append(list.Latest, warning{id, at, message})
		}
	}
	excess := max(len(list.Latest)-maxWarnings, 0)
	return kvutil.SetJSON(txn, warningsKey(channel), warningList{list.Latest[excess:], list.Discarded + excess})
}

// Warn stores a warning about an operator's action, after which the cluster may differ from the source. It does nothing for a
// channel that has never been started, which is still being set up.
func (e *Edit) Warn(log *slog.Logger, ch *Channel, at time.Time, action string) error {
	if ch.Generation == 0 {
		return nil
	}
	log.Warn("the cluster may differ from the replication source", "channel", ch.Name, "reason", action)
	return addWarnings(e.ctx, e.txn, ch.Name, "", at, []string{action + "; compare with scree import --verify"})
}

// skipAction describes the skipping of t, for Edit.Warn.
func skipAction(t *Transaction) string {
	text := fmt.Sprintf("sql_replica_skip_counter skipped the transaction that ends at %s:%d", t.End.File, t.End.Pos)
	if t.GTID != "" {
		text += " (GTID " + t.GTID + ")"
	}
	return text
}

// Warnings returns the messages of a channel's stored warnings, oldest first, and of the tables that await a comparison.
func Warnings(ctx context.Context, c *kvclient.Client, channel string) ([]string, error) {
	txn, err := c.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	var list warningList
	if _, err := getJSON(ctx, txn, warningsKey(channel), &list); err != nil {
		return nil, err
	}
	var drift driftRecord
	if _, err := getJSON(ctx, txn, driftKey(channel), &drift); err != nil {
		return nil, err
	}
	unverified, err := readVerifyRecord(ctx, txn, channel)
	return slices.Concat(list.messages(channel), drift.messages(channel), unverified.messages(channel)), err
}

func (l *warningList) messages(channel string) (out []string) {
	if l.Discarded > 0 {
		out = append(out, fmt.Sprintf("Channel '%s': %d earlier warnings are only in the gateways' logs", channel, l.Discarded))
	}
	for _, w := range l.Latest {
		out = append(out, fmt.Sprintf("Channel '%s', %s UTC: %s", channel, w.Time.UTC().Format(time.DateTime), w.Message))
	}
	return out
}
