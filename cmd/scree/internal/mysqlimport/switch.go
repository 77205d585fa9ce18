package mysqlimport

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/sqlclient"
)

// switchTimeout bounds how long the source stays read-only while the cluster catches up.
const switchTimeout = 30 * time.Second

// Cutover is the result of Switch.
type Cutover struct {
	// ChannelWarnings name the columns in which replicated statements may have left other values than at the source,
	// the changes that the channel may have missed, and the runs of events that may be missing.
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
	channels, err := checkFollowed(ctx, from, to, databases) // while the source is still writable
	if err != nil {
		return nil, fmt.Errorf("switch aborted; keep writing to the source: %w", err)
	}
	if err := checkLogged(ctx, from, databases); err != nil {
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
	warnings, err := sourceWarnings(ctx, o.Source, from, databases)
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	if unlisted != "" {
		warnings = append(warnings, unlisted)
	}
	state, err := readOnlyState(ctx, from)
	if err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	begin := time.Now()
	handover := eventHandover{began: begin, wasReadOnly: state.wasOn}
	if handover.events, err = readEvents(ctx, from, databases); err != nil {
		return nil, fmt.Errorf("source: %w", err)
	}
	at, err := drain(ctx, from, to, databases, channels, state)
	if err != nil {
		err = errors.Join(fmt.Errorf("switch aborted; keep writing to the source: %w", err), from.undo(ctx, state.restore...))
		return nil, errors.Join(err, handover.abortWarnings())
	}
	stored, err := channelWarnings(ctx, to, channels) // they are dropped with the channels
	if err == nil {
		err = removeChannels(ctx, to, channels)
	}
	var runs []string
	if err == nil {
		runs, err = handover.finish(ctx, from, to, databases)
	}
	if err != nil {
		for _, text := range runs {
			err = errors.Join(err, errors.New(text))
		}
		return nil, fmt.Errorf("the cluster has all changes and the source stays read-only, but the switch is incomplete: %w", err)
	}
	warnings = slices.Concat(stored, warnings, runs)
	return &Cutover{
		Paused: time.Since(begin), Warning: state.warning, ChannelWarnings: warnings, End: fmt.Sprintf("%s:%d", at.file, at.offset),
	}, nil
}

// checkFollowed returns the channels that replicate the databases. It fails unless they replicate all of them and nothing else from
// this server, and the cluster has all their tables and views. It waits until the channels have caught up.
func checkFollowed(ctx context.Context, from *server, to querier, databases []string) ([]string, error) {
	t, err := readTopology(ctx, from, to)
	if err != nil {
		return nil, err
	}
	channels, err := t.exactChannels(databases)
	if err != nil {
		return nil, err
	}
	for _, name := range channels {
		if err := checkSource(ctx, from, to, name); err != nil {
			return nil, err
		}
	}
	if _, err := awaitLogEnd(ctx, from, to, channels, nil); err != nil {
		return nil, err
	}
	return channels, checkTablesExist(ctx, from, to, databases)
}

// checkTablesExist returns an error that names the databases, tables and views of the source that the cluster lacks.
func checkTablesExist(ctx context.Context, from, to querier, databases []string) error {
	existing, err := queryStrings(ctx, to, "SHOW DATABASES")
	if err != nil {
		return err
	}
	var missing []string
	for _, db := range databases {
		if !containsFold(existing, db) {
			missing = append(missing, "database "+db)
			continue
		}
		query := "SELECT IF(table_type = 'VIEW', 'view', 'table'), table_name FROM information_schema.tables" +
			" WHERE table_schema = " + quoteText(db) + " ORDER BY 2"
		there, err := queryRows(ctx, from, query)
		if err != nil {
			return fmt.Errorf("source: %w", err)
		}
		here, err := queryRows(ctx, to, query)
		if err != nil {
			return err
		}
		copies := map[object]bool{}
		for _, row := range here {
			copies[object{row[0], db, strings.ToLower(row[1])}] = true
		}
		for _, row := range there {
			key := object{row[0], db, strings.ToLower(row[1])}
			if !copies[key] {
				missing = append(missing, object{row[0], db, row[1]}.String())
			}
			delete(copies, key) // one copy cannot stand for two names that differ in letter case
		}
	}
	if len(missing) > 0 {
		return fmt.Errorf("the cluster lacks %s: import the database again, or create what is missing and run --verify",
			strings.Join(missing, ", "))
	}
	return nil
}

// sourceWarnings describes the changes and objects of the source that a switch cannot account for.
func sourceWarnings(ctx context.Context, source *Source, from *server, databases []string) (warnings []string, err error) {
	hidden, err := source.hiddenObjects(ctx, from, databases)
	if err != nil {
		return nil, err
	}
	for _, what := range hidden {
		warnings = append(warnings, "The cluster may lack "+what)
	}
	filtered, err := logFilterWarning(ctx, from)
	if err != nil {
		return nil, err
	}
	if filtered != "" {
		warnings = append(warnings, filtered)
	}
	replica, err := isReplica(ctx, from)
	if replica {
		warnings = append(warnings, "The source is a replica: its own source still accepts writes, "+
			"and the cluster lacks those that this replica has not applied")
	}
	return warnings, err
}

// channelWarnings returns the stored warnings of the channels.
func channelWarnings(ctx context.Context, to querier, channels []string) (messages []string, err error) {
	for _, name := range channels {
		if _, err := readChannel(ctx, to, name); err != nil {
			return nil, err
		}
		rows, err := queryRows(ctx, to, "SHOW WARNINGS")
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			messages = append(messages, row[2])
		}
	}
	return messages, nil
}

// readOnly describes how to make the source read-only.
type readOnly struct {
	variable string
	// wasOn is set if the source was read-only before the switch.
	wasOn bool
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
		} else {
			state.wasOn = true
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
func drain(ctx context.Context, from *server, to querier, databases, channels []string, state readOnly) (at position, err error) {
	// The server waits for running writes, and new ones queue behind it.
	if err := sqlclient.Exec(ctx, from, "SET SESSION lock_wait_timeout = 5", "SET GLOBAL "+state.variable+" = 1"); err != nil {
		return at, fmt.Errorf("cannot make the source read-only: %w", err)
	}
	ctx, cancel := context.WithTimeoutCause(ctx, switchTimeout, fmt.Errorf("the cluster did not catch up within %s", switchTimeout))
	defer cancel()
	if _, err := checkNoPreparedXA(ctx, from); err != nil { // one may have been prepared since the first check
		return at, err
	}
	if at, err = awaitLogEnd(ctx, from, to, channels, nil); err != nil {
		return at, err
	}
	// Channels and tables may have changed since the first check, which can take as long as the cluster was behind.
	t, err := readTopology(ctx, from, to)
	if err != nil {
		return at, err
	}
	if now, err := t.exactChannels(databases); err != nil {
		return at, err
	} else if !slices.Equal(now, channels) {
		return at, errors.New("the cluster's channels have changed: run --switch again")
	}
	if err := checkTablesExist(ctx, from, to, databases); err != nil {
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

// removeChannels ends the replication.
func removeChannels(ctx context.Context, to querier, channels []string) error {
	for _, name := range channels {
		if err := sqlclient.Exec(ctx, to, removeChannel(name)...); err != nil {
			return err
		}
	}
	return nil
}
