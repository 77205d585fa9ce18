package mysqlimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// switchTimeout bounds how long the source stays read-only while the cluster catches up.
const switchTimeout = 30 * time.Second

var errSwitchTimeout = fmt.Errorf("the cluster did not catch up within %s", switchTimeout)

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
	// Reversible is set if the cluster was a standby, and the source can now become one without a copy.
	Reversible bool
}

// Switch performs the cutover: it makes the source read-only, waits until the cluster has caught up, and stops replication. If it
// fails or times out before that, it makes the source writable again.
func Switch(ctx context.Context, o Options) (*Cutover, error) {
	m := begin(ctx, o)
	defer m.disconnect()
	var channels, warnings []string
	own := m.standbyChannel()
	standby, aborted := own != nil, m.abortAdvice()
	if !standby && m.from.isScree() && standbyChannelOf(m.from) != nil && len(m.readTopology().carrying(m.databases...)) == 0 {
		m.failf("nothing was switched: the source is a standby, and this cluster is none. If they are a pair, this cluster " +
			"is already the primary: keep writing to it")
	}
	m.step(aborted, func() { // while the source is still writable
		if standby {
			m.checkWholeCluster()
			m.checkFollowing(own)
		}
		if channels = m.checkFollowed(); standby {
			m.checkUnwritten()
		}
		m.checkLogged()
		if dangling, _ := m.danglingKeys(); len(dangling) > 0 {
			m.fail(errors.New(strings.Join(dangling, "; ")))
		}
		warnings = slices.Concat(m.sourceWarnings(), m.checkNoPreparedXA())
	})
	m.awaitEventRuns()
	state := m.readOnlyState()
	handover := eventHandover{began: time.Now(), wasReadOnly: state.wasOn}
	handover.events = m.readEvents()
	if handover.running = m.runningEvents(); m.err != nil { // in this order, because an event is dropped when its last run begins
		return nil, m.err
	}
	var at position
	if m.step(aborted, func() { at = m.drain(channels, &state) }); m.err != nil {
		return nil, errors.Join(m.err, m.from.undo(func(s *session) { s.exec(state.restore...) }), handover.abortWarnings())
	}
	stored := m.channelWarnings(channels) // they are dropped with the channels
	var runs []string
	reversible := false
	if standby {
		warnings = append(warnings, m.compareAccounts()...)
		m.step("complete it with --switch --force", func() { runs, reversible = m.takeOver(at, &handover) })
	} else {
		m.removeChannels(channels)
		runs = handover.finish(m)
	}
	if m.err != nil {
		for _, text := range runs {
			m.err = errors.Join(m.err, errors.New(text))
		}
		return nil, fmt.Errorf("the cluster has all changes and the source stays read-only, but the switch is incomplete: %w", m.err)
	}
	return &Cutover{
		Paused: time.Since(handover.began), Warning: state.warning, ChannelWarnings: slices.Concat(stored, warnings, runs),
		End: fmt.Sprintf("%s:%d", at.file, at.offset), Reversible: reversible,
	}, nil
}

// abortAdvice returns what precedes the reason of an aborted switch. It sends applications to the source only if that is the
// writable side of a running migration: after a completed switch, that advice would lead to two writable sides.
func (m *migration) abortAdvice() string {
	switch {
	case m.standbyChannel() == nil && len(m.readTopology().carrying(m.databases...)) == 0:
		return "nothing was switched; if an earlier switch has succeeded, the cluster is already the primary"
	case m.readOnlyState().wasOn:
		return "switch aborted; the source stays read-only"
	}
	return "switch aborted; keep writing to the source"
}

// checkFollowed returns the channels that replicate the databases. It fails unless they replicate all of them and nothing else from
// this server, and the cluster has all their tables and views. It waits until the channels have caught up.
func (m *migration) checkFollowed() []string {
	channels, err := m.readTopology().exactChannels(m.databases)
	m.fail(err)
	for _, name := range channels {
		m.checkSource(name)
	}
	m.awaitLogEnd(channels, nil)
	m.checkTablesExist()
	m.checkVerified(channels)
	return channels
}

// checkVerified fails if DDL may have changed the values of a table, and its channel has not compared it with the source's. It
// waits up to switchTimeout for the first result of a comparison.
func (m *migration) checkVerified(channels []string) {
	hasResult := func(warning string) bool { return !strings.HasSuffix(warning, replica.VerificationPending) }
	for deadline := time.Now().Add(switchTimeout); m.err == nil; m.sleep(pollInterval) {
		tables := slices.DeleteFunc(m.channelWarnings(channels), func(w string) bool { return !strings.Contains(w, replica.Unverified) })
		if len(tables) == 0 {
			return
		} else if slices.ContainsFunc(tables, hasResult) || time.Now().After(deadline) {
			m.failf("%s; run --switch again once SHOW REPLICA STATUS no longer warns of that", strings.Join(tables, "; "))
		}
	}
}

// checkTablesExist fails with the names of the databases, tables and views of the source that the cluster lacks.
func (m *migration) checkTablesExist() {
	existing := m.to.list("SHOW DATABASES")
	var missing []string
	for _, db := range m.databases {
		if !containsFold(existing, db) {
			missing = append(missing, "database "+db)
			continue
		}
		query := "SELECT IF(table_type = 'VIEW', 'view', 'table'), table_name FROM information_schema.tables" +
			" WHERE table_schema = " + quoteText(db) + " ORDER BY 2"
		there, copies := m.from.rows(query), map[object]bool{}
		for _, row := range m.to.rows(query) {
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
	if len(missing) > 0 && m.standbyChannel() != nil {
		m.failf("the standby lacks %s: drop an invalid view at the source under SET sql_log_bin = 0, or else use a new cluster",
			strings.Join(missing, ", "))
	} else if len(missing) > 0 {
		m.failf("the cluster lacks %s: import the database again, or create what is missing and run --verify",
			strings.Join(missing, ", "))
	}
}

// sourceWarnings describes the changes and objects of the source that a switch cannot account for.
func (m *migration) sourceWarnings() (warnings []string) {
	for _, what := range m.hiddenObjects() {
		warnings = append(warnings, "The cluster may lack "+what)
	}
	if m.filtersLog() {
		warnings = append(warnings, logFilterWarning)
	}
	if m.sourceIsReplica() {
		warnings = append(warnings, "The source is a replica: its own source still accepts writes, "+
			"and the cluster lacks those that this replica has not applied")
	}
	return warnings
}

// channelWarnings returns the stored warnings of the channels.
func (m *migration) channelWarnings(channels []string) (messages []string) {
	for _, name := range channels {
		m.readChannel(name)
		for _, row := range m.to.records("SHOW WARNINGS") {
			messages = append(messages, row["Message"])
		}
	}
	return messages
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

func (m *migration) readOnlyState() readOnly {
	state, names := readOnly{variable: "read_only"}, []string{"read_only", "super_read_only"} // the second implies the first
	values := m.from.globals(names...)
	for _, name := range names {
		switch values[name] {
		case "":
		case "OFF", "0":
			state.variable, state.restore = name, append(state.restore, "SET GLOBAL "+name+" = 0")
		default:
			state.variable, state.wasOn = name, true
		}
	}
	if state.variable == "super_read_only" {
		return state
	}
	exempt := m.from.list("SELECT DISTINCT grantee FROM information_schema.user_privileges" +
		" WHERE privilege_type IN ('SUPER', 'READ_ONLY ADMIN') ORDER BY 1")
	such := ""
	if len(exempt) > 0 {
		such = " (such as " + strings.Join(exempt, ", ") + ")"
	}
	state.warning = "the source has no super_read_only, so accounts" + such + " can still write to it if they have READ_ONLY ADMIN, " +
		"or SUPER before MariaDB 10.11. Their writes do not reach the cluster: stop their applications, or revoke the privilege"
	return state
}

// drain makes the source read-only and waits until the cluster has applied all of its log. It returns the log's end.
func (m *migration) drain(channels []string, state *readOnly) (at position) {
	// The server waits for running writes, and new ones queue behind it.
	m.step("cannot make the source read-only", func() {
		m.from.exec("SET SESSION lock_wait_timeout = 5", "SET GLOBAL "+state.variable+" = 1")
	})
	if m.from.isScree() {
		m.step("cannot wait for the source's running writes", func() {
			wait := func() { m.awaitRunningWrites(channels) }
			if m.standbyChannel() != nil {
				wait()
			} else if m.try(wait, codeSpecificAccessDenied, codeDatabaseAccessDenied) != nil {
				state.warning = "without BACKUP_ADMIN and RELOAD at the source, the switch cannot wait for statements that were running"
			}
		})
	}
	m.within(switchTimeout, errSwitchTimeout, func() {
		m.checkNoPreparedXA() // one may have been prepared since the first check
		at = m.awaitLogEnd(channels, nil)
		// Channels and tables may have changed since the first check, which can take as long as the cluster was behind.
		now, err := m.readTopology().exactChannels(m.databases)
		if m.fail(err); !slices.Equal(now, channels) {
			m.failf("the cluster's channels have changed: run --switch again")
		}
		m.checkTablesExist()
		m.checkVerified(channels)
		if m.logEnd() != at {
			m.failf("the source's log has grown while it was read-only: %s",
				cmp.Or(state.warning, "if it is a replica, stop its replication first"))
		}
	})
	return at
}

// awaitRunningWrites waits for the writes that began before a source that is Scree became read-only. MySQL does that in SET GLOBAL.
// The first lock waits for DDL and account statements, the second for transactions, at all gateways. Both are held while the
// channels catch up, in which time the other gateways learn of the variable. What has waited for the locks fails at its commit.
func (m *migration) awaitRunningWrites(channels []string) {
	lock := m.from.open("SET SESSION lock_wait_timeout = 5")
	defer lock.close()
	lock.exec("LOCK INSTANCE FOR BACKUP", "FLUSH TABLES WITH READ LOCK")
	m.within(switchTimeout, errSwitchTimeout, func() { m.awaitLogEnd(channels, nil) })
	lock.exec("UNLOCK TABLES", "UNLOCK INSTANCE") // fails if the connection, and with it the locks, were lost
}

// removeChannels ends the replication.
func (m *migration) removeChannels(channels []string) {
	for _, name := range channels {
		m.to.exec(removeChannel(name)...)
	}
}
