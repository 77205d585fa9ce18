package mysqlimport

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
)

// switchTimeout bounds how long the source stays read-only while the cluster catches up.
const switchTimeout = 30 * time.Second

// Cutover is the result of Switch.
type Cutover struct {
	// ChannelWarnings name the columns in which replicated statements may have left other values than at the source, and
	// the changes that the channel may have missed.
	ChannelWarnings []string
	// Paused is how long writes were unavailable.
	Paused time.Duration
	// Warning names the accounts that can still write to the source. It is empty if none can.
	Warning string
	// End is the end of the source's log, as WritesSince takes it.
	End string
}

// Switch performs the cutover: it makes the source read-only, waits until the cluster has caught up, and stops replication. If it
// fails or times out before that, it makes the source writable again.
func Switch(ctx context.Context, o Options) (*Cutover, error) {
	from, to, err := o.connect(ctx)
	if err != nil {
		return nil, err
	}
	defer from.close()
	defer to.close()
	databases, err := o.Source.databases(ctx, from)
	if err != nil {
		return nil, err
	}
	channel := ChannelOf(databases)
	if err := awaitLogEnd(ctx, from, to, channel, nil); err != nil { // while the source is still writable
		return nil, err
	}
	if err := checkRelayedChanges(ctx, from); err != nil {
		return nil, err
	}
	if dangling, _, err := danglingKeys(ctx, from, databases); err != nil {
		return nil, fmt.Errorf("source: %w", err)
	} else if len(dangling) > 0 {
		return nil, errors.New("switch aborted; keep writing to the source: " + strings.Join(dangling, "; "))
	}
	unlisted, err := checkNoPreparedXA(ctx, from)
	if err != nil {
		return nil, fmt.Errorf("switch aborted; keep writing to the source: %w", err)
	}
	filtered, err := logFilterWarning(ctx, from)
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	state, err := readOnlyState(ctx, from)
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	begin := time.Now()
	at, err := drain(ctx, from, to, channel, state)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("switch aborted; keep writing to the source: %w", err), from.undo(ctx, state.restore...))
	}
	warnings, err := channelWarnings(ctx, to, channel) // they are dropped with the channel
	if err == nil {
		err = endReplication(ctx, from, to, channel, databases)
	}
	if err != nil {
		return nil, fmt.Errorf("the cluster has all changes and the source stays read-only, but the switch is incomplete: %w", err)
	}
	for _, w := range []string{filtered, unlisted} {
		if w != "" {
			warnings = append(warnings, w)
		}
	}
	return &Cutover{
		Paused: time.Since(begin), Warning: state.warning, ChannelWarnings: warnings, End: fmt.Sprintf("%s:%d", at.file, at.offset),
	}, nil
}

// channelWarnings returns the stored warnings of a channel.
func channelWarnings(ctx context.Context, to querier, channel string) (messages []string, err error) {
	if _, err := queryRow(ctx, to, "SHOW REPLICA STATUS FOR CHANNEL "+quoteText(channel)); err != nil {
		return nil, err
	}
	rows, err := queryRows(ctx, to, "SHOW WARNINGS")
	for _, row := range rows {
		messages = append(messages, row[2])
	}
	return messages, err
}

// readOnly describes how to make the source read-only.
type readOnly struct {
	variable string
	// restore has the statements that bring back the previous state.
	restore []string
	// warning names the accounts that the variable does not stop.
	warning string
}

func readOnlyState(ctx context.Context, from querier) (state readOnly, err error) {
	rows, err := queryRows(ctx, from, "SHOW GLOBAL VARIABLES WHERE variable_name IN ('read_only', 'super_read_only')")
	if err != nil {
		return state, err
	}
	state.variable = "read_only"
	for _, row := range rows {
		if row[0] == "super_read_only" { // implies read_only
			state.variable = row[0]
		}
		if row[1] == "OFF" || row[1] == "0" {
			state.restore = append(state.restore, "SET GLOBAL "+row[0]+" = 0")
		}
	}
	if state.variable == "super_read_only" {
		return state, nil
	}
	exempt, err := queryStrings(ctx, from, "SELECT DISTINCT grantee FROM information_schema.user_privileges"+
		" WHERE privilege_type IN ('SUPER', 'READ_ONLY ADMIN') ORDER BY 1")
	such := ""
	if len(exempt) > 0 {
		such = " (such as " + strings.Join(exempt, ", ") + ")"
	}
	state.warning = "the source has no super_read_only, so accounts" + such + " can still write to it if they have READ_ONLY ADMIN, " +
		"or SUPER before MariaDB 10.11. Their writes do not reach the cluster: stop their applications, or revoke the privilege"
	return state, err
}

// drain makes the source read-only and waits until the cluster has applied all of its log. It returns the log's end.
func drain(ctx context.Context, from, to querier, channel string, state readOnly) (at position, err error) {
	// The server waits for running writes, and new ones queue behind it.
	if err := exec(ctx, from, "SET SESSION lock_wait_timeout = 5", "SET GLOBAL "+state.variable+" = 1"); err != nil {
		return at, fmt.Errorf("cannot make the source read-only: %w", err)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, switchTimeout, fmt.Errorf("the cluster did not catch up within %s", switchTimeout))
	defer cancel()
	if _, err := checkNoPreparedXA(ctx, from); err != nil { // one may have been prepared since the first check
		return at, err
	}
	if at, err = logEnd(ctx, from); err != nil {
		return at, err
	}
	if err := awaitPosition(ctx, from, to, channel, at, nil); err != nil {
		return at, err
	}
	after, err := logEnd(ctx, from)
	if err != nil || after == at {
		return at, err
	}
	if state.warning != "" {
		return at, fmt.Errorf("the source's log has grown while it was read-only: %s", state.warning)
	}
	return at, errors.New("the source's log has grown while it was read-only: if it is a replica, stop its replication first")
}

// endReplication removes the channel, and enables the events that are enabled at the source.
func endReplication(ctx context.Context, from, to querier, channel string, databases []string) error {
	err := exec(ctx, to, "STOP REPLICA FOR CHANNEL "+quoteText(channel), "RESET REPLICA ALL FOR CHANNEL "+quoteText(channel))
	if err != nil {
		return err
	}
	var failed []error
	for _, db := range databases {
		list := "SELECT event_name, definer FROM information_schema.events WHERE event_schema = " + quoteText(db) + " AND status = "
		waiting, err := queryRows(ctx, to, list+"'SLAVESIDE_DISABLED'")
		if err != nil {
			return err
		}
		for _, row := range waiting {
			event := object{"event", db, row[0]}
			enabled, err := queryRows(ctx, from, list+"'ENABLED' AND event_name = "+quoteText(event.name))
			if len(enabled) > 0 {
				// Without DEFINER, the event would run with the privileges of the user who altered it.
				at := strings.LastIndexByte(row[1], '@')
				definer := account{row[1][:max(at, 0)], row[1][at+1:]}
				err = exec(ctx, to, "ALTER DEFINER = "+definer.String()+" EVENT "+event.quoted()+" ENABLE")
			}
			if err != nil {
				failed = append(failed, fmt.Errorf("%s is not enabled: %w", event, err))
			}
		}
	}
	return errors.Join(failed...)
}
