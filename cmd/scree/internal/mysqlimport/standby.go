package mysqlimport

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// A standby is a cluster under super_read_only with one channel, which has the name standbyName and no filter. It therefore follows
// accounts and new databases too. After a planned switch, the former primary is a standby whose channel has a position, but no
// address yet. That position includes the cluster's own transactions, so that later ones are noticed. During the first copy, the
// cluster is under read_only, and the channel has neither an address nor a position.
const (
	standbyName = replica.StandbyChannel
	forStandby  = " FOR CHANNEL '" + standbyName + "'"
)

func (c channel) isStandby() bool { return c.name() == standbyName && c["Replicate_Do_DB"] == "" }

// awaitsCopy reports whether c, which may be nil, belongs to a standby whose first copy has not ended.
func (c channel) awaitsCopy() bool {
	return c != nil && c["Source_Host"] == "" && c["Auto_Position"] == "0"
}

// standbyChannel returns the cluster's channel if the cluster is a standby, and otherwise nil.
func (m *migration) standbyChannel() channel { return standbyChannelOf(m.to) }

func standbyChannelOf(s *session) channel {
	for _, row := range s.records("SHOW REPLICA STATUS") {
		if channel(row).isStandby() {
			return row
		}
	}
	return nil
}

// BecomeStandby makes the cluster a standby of the source, and waits until it has caught up. An empty cluster gets a copy, as from
// Copy. One that already is a standby continues at its position, with the source's new address and account.
func BecomeStandby(ctx context.Context, o Options) (*Result, error) {
	c := &copier{migration: begin(ctx, o)}
	defer c.disconnect()
	c.checkWholeCluster()
	c.checkPair()
	lock := c.to.open() // a copy that is still running must not be taken for an interrupted one
	defer lock.close()
	if lock.value("SELECT GET_LOCK('scree import --standby', 5)") != "1" {
		c.failf("another --standby is running in this cluster")
	}
	if existing := c.standbyChannel(); existing != nil && !existing.awaitsCopy() {
		c.resumeStandby(existing)
	} else {
		if existing != nil {
			c.discardCopy()
		}
		c.accounts = readAccounts(c.from)
		c.prepareStandby()
		if result, err := c.run(); err != nil {
			return result, err
		}
	}
	// This needs no new connection, for which the password may no longer be valid.
	c.checkSource(standbyName)
	c.awaitLogEnd([]string{standbyName}, nil)
	return &c.result, c.err
}

func (m *migration) checkWholeCluster() {
	if len(m.Source.Databases) > 0 {
		m.failf("a standby follows the whole cluster: leave the databases out of the address")
	}
}

// checkPair fails unless both sides are Scree clusters that can follow each other.
func (m *migration) checkPair() {
	own := m.to.globals("log_bin", "server_uuid")
	switch {
	case !m.from.isScree():
		m.failf("the source of a standby must be a Scree cluster: leave out --standby")
	case own["log_bin"] != "ON":
		m.failf("a standby needs a binary log for the way back: start its gateways with --log-bin")
	case own["server_uuid"] == m.from.identity.uuid:
		m.failf("the source is this cluster: name the standby with --host, and the primary in the address")
	}
}

// discardCopy removes the databases of an interrupted first copy. Its accounts are completed by the next one.
func (c *copier) discardCopy() {
	if c.to.globals("read_only")["read_only"] != "ON" {
		c.failf("the cluster has been made writable since its copy was interrupted, so it may have data of its own: use a new cluster")
	}
	c.to.exec("SET GLOBAL super_read_only = 0", "SET foreign_key_checks = 0")
	for _, db := range userDatabases(c.to) {
		c.to.exec("DROP DATABASE " + sqlquote.Identifier(db))
	}
}

// prepareStandby fails if the cluster has anything of its own, and drops the empty databases that the source lacks.
func (c *copier) prepareStandby() {
	own := userDatabases(c.to)
	channels := slices.DeleteFunc(c.readTopology().channels, channel.isStandby)
	if objects := listObjects(c.to, own); len(objects.tables)+len(objects.programs)+len(channels) > 0 {
		c.failf("the cluster has tables, programs or replication channels, and is no standby: use a new cluster")
	}
	for name := range readAccounts(c.to) {
		if c.accounts[name] == nil {
			c.failf("the source has no account %s: drop it in the cluster, or create it at the source", name)
		}
	}
	for _, db := range own {
		if !containsFold(c.databases, db) {
			c.to.exec("DROP DATABASE " + sqlquote.Identifier(db))
		}
	}
}

// changedForStandby names what has changed at the source since a standby's copy began, apart from the objects in its databases.
func (c *copier) changedForStandby() (changed []string) {
	if c.accounts == nil {
		return nil
	}
	if !slices.Equal(c.databases, userDatabases(c.from)) {
		changed = append(changed, "the list of databases")
	}
	if len(c.accounts.differences(readAccounts(c.from))) > 0 {
		changed = append(changed, "accounts")
	}
	return changed
}

// finishStandby is finish for a standby.
func (c *copier) finishStandby(at position) {
	existing := readAccounts(c.to)
	c.createStandbyAccounts(existing)
	c.createPrograms()
	c.copyCollations()
	c.completeStandbyAccounts(existing)
	c.to.exec("SET GLOBAL super_read_only = 1")
	c.startStandby(gtidOptions(at))
}

// resumeStandby points the channel of a standby to the source.
func (c *copier) resumeStandby(existing channel) {
	if c.to.globals("super_read_only")["super_read_only"] != "ON" {
		c.failf("the standby has been made writable, so it may differ from the source: use a new cluster")
	}
	have := existing["Executed_Gtid_Set"]
	var options []string
	if existing["Source_Host"] == "" { // a former primary
		own := c.to.value("SELECT @@global.gtid_executed")
		if errant := c.subtractGTIDs(own, have); errant != "" {
			c.failf("the cluster has been written since the switch, and the source lacks its transactions %s: save them "+
				"(--writes-since %s with this cluster's address lists them), and use a new cluster", errant, c.subtractGTIDs(own, errant))
		}
		have = c.subtractGTIDs(have, own)
		options = []string{gtidOptions(position{gtids: have})}
	}
	if !c.isGTIDSubset(have, c.logEnd().gtids) {
		c.failf("the standby has the transactions %s, which the source's log lacks: name its primary, or use a new cluster", have)
	}
	c.checkNoSkip()
	c.to.exec("STOP REPLICA" + forStandby)
	c.startStandby(options...)
	for _, warning := range c.channelWarnings([]string{standbyName}) {
		c.addNote("Warning: %s.", warning)
	}
}

// checkFollowing fails if the channel of a standby has no source yet.
func (m *migration) checkFollowing(c channel) {
	if c.awaitsCopy() {
		m.failf("the standby's first copy is incomplete: run --standby again")
	} else if c["Source_Host"] == "" {
		m.failf("the cluster has not followed its source since the last switch: run --standby first, " +
			"or, to discard all writes since then, RESET REPLICA ALL and SET GLOBAL read_only = 0")
	}
}

// checkUnwritten compares a standby with its source if it has ever been writable, and fails if they differ. Its log cannot tell
// local transactions from replicated ones, because both get its own GTIDs.
func (m *migration) checkUnwritten() {
	wasWritable := func(warning string) bool { return strings.Contains(warning, replica.MadeWritable) }
	if !slices.ContainsFunc(m.channelWarnings([]string{standbyName}), wasWritable) {
		return
	}
	m.step("the standby has been writable", func() {
		c, err := Verify(m.ctx, m.Options)
		if m.fail(err); err == nil && len(c.Differences) > 0 {
			m.failf("%s; undo the local changes, or use a new cluster", strings.Join(c.Differences, "; "))
		}
	})
}

func (m *migration) startStandby(options ...string) {
	options = slices.Concat([]string{"SOURCE_SSL = 0", "SOURCE_SSL_VERIFY_SERVER_CERT = 0"}, m.sourceOptions(), options)
	m.to.exec("CHANGE REPLICATION SOURCE TO "+strings.Join(options, ", ")+forStandby, "START REPLICA"+forStandby)
}

// takeOver makes a standby the primary, once it has everything from its read-only source. It reports whether the source is ready to
// follow it. end is the end of its log. The channel is removed last, so that ForceSwitch can complete the work after a failure.
func (m *migration) takeOver(end position, events *eventHandover) (warnings []string, reversible bool) {
	m.to.exec("STOP REPLICA" + forStandby)
	m.databases = userDatabases(m.from) // one may have been created since the switch began
	// Both sides are equal at this position. Whatever the cluster does from here on, the source will repeat.
	equal := position{gtids: strings.Trim(m.to.value("SELECT @@global.gtid_executed")+","+end.gtids, ",")}
	refusal := m.try(func() { m.from.exec("CHANGE REPLICATION SOURCE TO " + gtidOptions(equal) + forStandby) })
	if refusal != nil {
		warnings = append(warnings, "The source cannot follow this cluster without a new copy: "+refusal.Error())
	}
	events.unblock = func() {
		m.to.exec(admitAdministrators...)
		warnings = append(warnings, m.copyCounters()...)
		m.disableIdleEvents()
	}
	runs := events.finish(m)
	m.to.exec(becomePrimary...)
	return append(warnings, runs...), refusal == nil
}

// disableIdleEvents has the former primary turn DISABLE ON REPLICA into DISABLE. On a standby, the former status marks exactly the
// events that run at the primary.
func (m *migration) disableIdleEvents() {
	for _, e := range m.readEvents() {
		if !e.isEnabled() && e.schedule.Status != "DISABLED" {
			m.alterEvent(e.object, e.definer, "DISABLE")
		}
	}
}

// A standby becomes writable in two steps, so that counters and events are right before applications write.
var (
	admitAdministrators = []string{"SET SESSION lock_wait_timeout = 5", "SET GLOBAL super_read_only = 0"}
	becomePrimary       = []string{"SET GLOBAL read_only = 0", "RESET REPLICA ALL" + forStandby}
)

// copyCounters raises the AUTO_INCREMENT counters to the source's. The log lacks the values of rows that were never committed.
func (m *migration) copyCounters() (warnings []string) {
	read := func(s *session) map[object]uint64 {
		counters := map[object]uint64{}
		for _, row := range s.rows("SELECT table_schema, table_name, auto_increment FROM information_schema.tables" +
			" WHERE auto_increment IS NOT NULL AND table_schema IN (" + quoteTexts(m.databases) + ")") {
			next, err := strconv.ParseUint(row[2], 10, 64)
			m.fail(err)
			counters[object{"table", row[0], row[1]}] = next
		}
		return counters
	}
	own := read(m.to)
	for t, next := range read(m.from) {
		if next <= own[t] {
			continue
		}
		statement := "ALTER TABLE " + t.quoted() + " AUTO_INCREMENT = " + strconv.FormatUint(next, 10)
		if refusal := m.try(func() { m.to.exec(statement) }); refusal != nil {
			warnings = append(warnings, statement+" has failed, so values that no row has may be generated again: "+refusal.Error())
		}
	}
	slices.Sort(warnings)
	return warnings
}
