package mysqlimport

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	sqlaccount "github.com/scree-db/scree/sql-gateway/meta/account"
)

// channel is a row of the cluster's SHOW REPLICA STATUS.
type channel map[string]string

func (c channel) name() string { return c["Channel_Name"] }

func (m *migration) readChannel(name string) channel {
	row := m.to.record("SHOW REPLICA STATUS FOR CHANNEL " + quoteText(name))
	if row == nil {
		m.failf("the cluster has no channel %s", quoteText(name))
	}
	return row
}

// applied returns the position up to which a channel has applied the log.
func (m *migration) applied(c channel) position {
	offset, err := strconv.ParseUint(c["Exec_Source_Log_Pos"], 10, 64)
	m.fail(err)
	return position{file: c["Relay_Source_Log_File"], offset: offset}
}

// removeChannel returns the statements that remove a channel.
func removeChannel(name string) []string {
	return []string{"STOP REPLICA FOR CHANNEL " + quoteText(name), "RESET REPLICA ALL FOR CHANNEL " + quoteText(name)}
}

// topology is a snapshot of the cluster's channels, and of the databases of both sides.
type topology struct {
	channels            []channel
	source              identity
	atSource, inCluster []string
}

func (m *migration) readTopology() *topology {
	t := &topology{source: m.from.identity, atSource: m.from.list("SHOW DATABASES"), inCluster: m.to.list("SHOW DATABASES")}
	for _, row := range m.to.records("SHOW REPLICA STATUS") {
		t.channels = append(t.channels, row)
	}
	return t
}

func containsFold(names []string, name string) bool {
	return slices.ContainsFunc(names, func(other string) bool { return strings.EqualFold(name, other) })
}

// databasesOf returns the channel's REPLICATE_DO_DB. The status does not quote names, so the longest name of the source wins.
func (t *topology) databasesOf(c channel) (names []string) {
	if c["Replicate_Do_DB"] == "" {
		return nil
	}
	for parts := strings.Split(c["Replicate_Do_DB"], ","); len(parts) > 0; {
		n := len(parts)
		for n > 1 && !containsFold(t.atSource, strings.Join(parts[:n], ",")) {
			n--
		}
		names, parts = append(names, strings.Join(parts[:n], ",")), parts[n:]
	}
	return names
}

// carries reports whether a channel may change a database. One that names no database counts only if it is from this source.
func (t *topology) carries(c channel, db string) bool {
	names := func(column, before, after string) bool {
		return strings.Contains(","+strings.ToLower(c[column])+",", before+strings.ToLower(db)+after)
	}
	switch {
	case c["Replicate_Do_DB"] != "":
		return containsFold(t.databasesOf(c), db)
	case names("Replicate_Ignore_DB", ",", ","):
		return false
	case names("Replicate_Rewrite_DB", ",", ")"), names("Replicate_Do_Table", ",", "."), names("Replicate_Wild_Do_Table", ",", "."):
		return true
	case c["Replicate_Do_Table"]+c["Replicate_Wild_Do_Table"] != "" && !hasPatternFor(c["Replicate_Wild_Do_Table"], db):
		return false
	}
	return c.source() == t.source
}

// hasPatternFor reports whether the database part of one of a list of table patterns matches db.
func hasPatternFor(list, db string) bool {
	return slices.ContainsFunc(strings.Split(strings.ToLower(list), ","), func(pattern string) bool {
		databases, _, _ := strings.Cut(pattern, ".")
		return sqlaccount.MatchPattern(databases, strings.ToLower(db), false)
	})
}

// carrying returns the channels that may change one of the databases.
func (t *topology) carrying(databases ...string) []channel {
	return slices.DeleteFunc(slices.Clone(t.channels), func(c channel) bool {
		return !slices.ContainsFunc(databases, func(db string) bool { return t.carries(c, db) })
	})
}

// others returns the databases of a channel that are not among the given ones, except for those that neither side has any more.
func (t *topology) others(c channel, databases []string) []string {
	return slices.DeleteFunc(t.databasesOf(c), func(db string) bool {
		return containsFold(databases, db) || !containsFold(t.atSource, db) && !containsFold(t.inCluster, db)
	})
}

// restrictions are the status columns that show that a channel leaves out or redirects changes.
var restrictions = []string{
	"Replicate_Ignore_DB", "Replicate_Do_Table", "Replicate_Ignore_Table", "Replicate_Wild_Do_Table", "Replicate_Wild_Ignore_Table",
	"Replicate_Rewrite_DB", "Replicate_Ignore_Server_Ids",
}

// checkExact returns an error unless a channel replicates whole databases, and only the given ones.
func (t *topology) checkExact(c channel, databases []string) error {
	name := quoteText(c.name())
	for _, column := range restrictions {
		if c[column] != "" {
			return fmt.Errorf("channel %s has %s = %s, so the cluster may lack changes: import the databases again, "+
				"or clear that setting and run --verify", name, column, c[column])
		}
	}
	switch others := t.others(c, databases); {
	case c["Skip_Counter"] != "0":
		return fmt.Errorf("channel %s is set to skip transactions: set sql_replica_skip_counter to 0, and run --verify", name)
	case c["Replicate_Do_DB"] == "" && !c.isStandby():
		return fmt.Errorf("channel %s replicates all databases: limit it with CHANGE REPLICATION FILTER REPLICATE_DO_DB", name)
	case len(others) > 0:
		return fmt.Errorf("channel %s also replicates %s, which would end too: name all of its databases (%s) in the address",
			name, strings.Join(others, ", "), c["Replicate_Do_DB"])
	}
	return nil
}

// exactChannels returns the names of the channels that together replicate the databases, whole and once, and nothing else.
func (t *topology) exactChannels(databases []string) (names []string, err error) {
	var errs []error
	for _, db := range databases {
		twin := slices.IndexFunc(t.atSource, func(other string) bool { return other != db && strings.EqualFold(other, db) })
		switch list := t.carrying(db); {
		case len(list) == 0:
			errs = append(errs, fmt.Errorf("the cluster does not follow this source for database %s: leave it out of the address, "+
				"or import it without --once", db))
		case len(list) > 1:
			errs = append(errs, fmt.Errorf("channels %s and %s both replicate database %s: remove one, and run --verify",
				quoteText(list[0].name()), quoteText(list[1].name()), db))
		case twin >= 0 && !slices.Contains(t.inCluster, db):
			errs = append(errs, fmt.Errorf("the source has databases %s and %s, and the cluster has no copy of %[1]s: "+
				"use the letter case of the import", db, t.atSource[twin]))
		}
	}
	for _, c := range t.carrying(databases...) {
		names, errs = append(names, c.name()), append(errs, t.checkExact(c, databases))
	}
	return names, errors.Join(errs...)
}

// obsoleteChannels returns the stopped channels of an earlier import of the databases, which a new import replaces. It fails if any
// other channel may change one of them.
func (t *topology) obsoleteChannels(databases []string) (names []string, err error) {
	for _, c := range t.carrying(databases...) {
		if c["Replica_IO_Running"] != "No" || c["Replicate_Do_DB"] == "" || len(t.others(c, databases)) > 0 {
			return nil, fmt.Errorf("channel %s already replicates into these databases (Replicate_Do_DB = %s): "+
				"take them out of its filter, or remove it with %s",
				quoteText(c.name()), c["Replicate_Do_DB"], strings.Join(removeChannel(c.name()), "; "))
		}
		names = append(names, c.name())
	}
	return names, nil
}

const channelNameMax = 64

// newChannelName returns a name that only an obsolete channel may have. It is a label: channels are found by their filters.
func (t *topology) newChannelName(databases, obsolete []string) string {
	base, suffix := []rune(strings.ToLower(strings.Join(databases, "_"))), ""
	for n := 2; ; n++ {
		name := string(base[:min(len(base), channelNameMax-len(suffix))]) + suffix
		if slices.Contains(obsolete, name) || !slices.ContainsFunc(t.channels, func(c channel) bool { return c.name() == name }) {
			return name
		}
		suffix = "_" + strconv.Itoa(n)
	}
}

// followingChannels returns the names of the channels that replicate any part of the databases from the source.
func (m *migration) followingChannels() (names []string) {
	for _, c := range m.readTopology().carrying(m.databases...) {
		if m.err != nil {
			break
		}
		if m.checkSource(c.name()); errors.Is(m.err, errOtherSource) {
			m.err = nil
		} else {
			names = append(names, c.name())
		}
	}
	return names
}
