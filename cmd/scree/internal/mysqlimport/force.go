package mysqlimport

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// Forced is the result of ForceSwitch.
type Forced struct {
	// GTIDs is the set of the source's transactions that the cluster has, as WritesSince takes it.
	GTIDs string
	// State says up to which time the cluster has all of them, and whether one is partly applied. It may be empty.
	State string
	// Complete is set if the source is read-only, and the cluster has all its transactions.
	Complete bool
	Warnings []string
}

// fenceTimeout bounds the attempt to make a source read-only that is thought to be lost.
const fenceTimeout = 5 * time.Second

// ForceSwitch makes a standby the primary without all transactions of its source. If the source still answers, it is made
// read-only. After a failure that leaves the cluster partly writable, the result is returned too, and a second call completes it.
func ForceSwitch(ctx context.Context, o Options) (*Forced, error) {
	m := &migration{operation: operation{ctx: ctx}, Options: o}
	m.to = m.connect(new(server), o.Server, sqlclient.Tool)
	defer m.to.disconnect()
	m.checkWholeCluster()
	c := m.standbyChannel()
	if c == nil {
		m.failf("the cluster is no standby")
	} else {
		m.checkFollowing(c)
	}
	if m.err != nil {
		return nil, m.err
	}
	f := new(Forced)
	end, err := fence(ctx, o.Source, c["Executed_Gtid_Set"])
	if err != nil {
		f.Warnings = append(f.Warnings, fmt.Sprintf("The source was not made read-only (%v). Keep applications away from it, "+
			"and run SET GLOBAL super_read_only = 1 there as soon as it returns", err))
	}
	m.awaitReceived(end)
	m.to.exec("STOP REPLICA" + forStandby)
	f.Warnings = append(f.Warnings, m.channelWarnings([]string{standbyName})...)
	c = m.readChannel(standbyName)
	if f.GTIDs, f.State = c["Executed_Gtid_Set"], c["Replica_SQL_Running_State"]; m.err != nil {
		return nil, m.err
	}
	if m.refuseIncompleteReload(f.State); m.err != nil {
		return nil, m.err
	}
	f.Warnings = append(f.Warnings, m.enableStandbyEvents()...)
	m.to.exec(becomePrimary...)
	if err == nil { // a commit may have been under way at the first call
		end, err = fence(ctx, o.Source, f.GTIDs)
		f.Complete = err == nil && end == f.GTIDs
	}
	if m.err != nil {
		return f, fmt.Errorf("the switch is incomplete; run it again: %w", m.err)
	}
	return f, nil
}

// fence makes the source of a standby with the given transactions read-only, and returns the GTID set of its log.
func fence(ctx context.Context, source *Source, gtids string) (end string, err error) {
	m := &migration{operation: operation{ctx: ctx}}
	m.within(fenceTimeout, fmt.Errorf("no answer within %s", fenceTimeout), func() {
		m.from = source.connect(&m.operation)
		defer m.from.disconnect()
		if uuid := m.from.identity.uuid; uuid == "" || !strings.HasPrefix(gtids, uuid) {
			m.fail(errors.New("the address leads to another server"))
		}
		m.from.exec("SET GLOBAL super_read_only = 1")
		end = m.logEnd().gtids
	})
	return end, m.err
}

// awaitReceived gives the channel up to switchTimeout to apply what it can still get. A channel applies all that it has received
// before it reports a lost connection. end is the GTID set of the source, or "" if that is unknown.
func (m *migration) awaitReceived(end string) {
	for deadline := time.Now().Add(switchTimeout); m.err == nil && time.Now().Before(deadline); m.sleep(pollInterval) {
		c := m.readChannel(standbyName)
		if running := c["Replica_IO_Running"]; running == "No" || running != "Yes" && c["Last_IO_Error"] != "" && end == "" ||
			end != "" && c["Executed_Gtid_Set"] == end {
			return
		}
	}
}

// refuseIncompleteReload fails if the standby has emptied tables for a reload and lacks their rows. It first recovers their former
// rows, before garbage collection removes those. Once administrators can write, it leaves the decision to them.
func (m *migration) refuseIncompleteReload(state string) {
	_, tables, found := strings.Cut(state, replica.PartlyReloaded)
	if !found || m.to.globals("super_read_only")["super_read_only"] != "ON" {
		return
	}
	m.to.exec(admitAdministrators...)
	var outcomes []string
	for n, name := range splitList(syntax.Parts(tables, 0)) {
		table, former := tables[name[0].From:name[len(name)-1].To()], fmt.Sprint("scree_before_reload_", n+1)
		outcome := "the former rows of " + table + " are now in " + former
		if refusal := m.try(func() { m.to.exec("FLASHBACK TABLE " + table + " TO " + former) }); refusal != nil {
			outcome = fmt.Sprintf("the former rows of %s cannot be recovered (%v)", table, refusal)
		}
		outcomes = append(outcomes, outcome)
	}
	m.failf("nothing was switched: the source was lost while ALTER TABLE reloaded %s, so older rows are missing there; %s. "+
		"Only administrators can write: put the rows back, and run the command again", tables, strings.Join(outcomes, "; "))
}

// enableStandbyEvents enables the events that ran at the source, and makes the cluster writable for administrators.
func (m *migration) enableStandbyEvents() (warnings []string) {
	var events []sourceEvent
	if m.databases = userDatabases(m.to); len(m.databases) > 0 {
		events = m.readEventsOf(m.to)
	}
	if len(events) > 0 {
		m.sleep(schedulerLookback) // the source may have run them until now
	}
	m.to.exec(admitAdministrators...)
	for _, e := range events {
		if e.schedule.Status == "DISABLED" {
			continue
		}
		if m.enableEvent(&e) {
			warnings = append(warnings, fmt.Sprintf("The schedule of %s has ended, and its last run may be missing", e.object))
		} else {
			warnings = append(warnings, fmt.Sprintf("Runs of %s since the loss of the source are not repeated", e.object))
		}
	}
	return warnings
}
