package mysqlimport

import (
	"errors"
	"fmt"
	"net"
	"strconv"
)

// identity distinguishes servers, whatever their address. MariaDB has no UUID.
type identity struct{ id, uuid string }

func (i identity) String() string {
	if i.uuid == "" {
		return "server_id " + i.id
	}
	return "server_id " + i.id + ", server_uuid " + i.uuid
}

// checkIdentity records the identity of the source at its first session, and fails if a later one has reached another server.
func (s *session) checkIdentity() {
	values := s.globals("server_id", "server_uuid")
	switch now := (identity{values["server_id"], values["server_uuid"]}); {
	case s.version == "":
		s.identity, s.version = now, s.value("SELECT VERSION()")
	case now != s.identity:
		s.failf("the source's address now leads to another server (%s, before: %s): use the address of one server", now, s.identity)
	}
}

// errOtherSource means that a channel does not read the log of the addressed server.
var errOtherSource = errors.New("the cluster does not follow this source")

// source returns the identity of the server to which the channel last connected.
func (c channel) source() identity { return identity{c["Source_Server_Id"], c["Source_UUID"]} }

func (c channel) otherSource(reason string) error {
	return fmt.Errorf("%w: channel %s replicates from %s (%s), but the addressed server %s. Use the address of the channel's source, "+
		"or remove the channel, drop its databases in the cluster and import them from this server",
		errOtherSource, quoteText(c.name()), net.JoinHostPort(c["Source_Host"], c["Source_Port"]), c.source(), reason)
}

// checkSource waits until a channel is connected, and fails with errOtherSource unless it reads the log of the source.
func (m *migration) checkSource(name string) {
	m.awaitPosition(name, position{}, nil) // compares the identities
	// Identities are not unique: clones share them, and MariaDB's server_id is 1 by default. So the logs must agree too.
	c := m.readChannel(name)
	end, applied := m.logEnd(), m.applied(c)
	absent := fmt.Sprintf("has no log position %s:%d, which the channel has applied", applied.file, applied.offset)
	switch {
	case c["Auto_Position"] == "1" && end.gtids != "":
		if !m.isGTIDSubset(c["Executed_Gtid_Set"], end.gtids) {
			m.fail(c.otherSource("lacks transactions that the channel has applied"))
		}
	case applied.compare(end) > 0:
		m.fail(c.otherSource(absent))
	case m.from.identity.uuid == "":
		// BINLOG_GTID_POS is also NULL after an event that exceeds max_allowed_packet, so it proves nothing for larger offsets.
		offset := strconv.FormatUint(applied.offset, 10)
		row := m.from.record("SELECT " + offset + " <= @@max_allowed_packet" +
			" AND BINLOG_GTID_POS(" + quoteText(applied.file) + ", " + offset + ") IS NULL AS absent," +
			" SUBSTRING_INDEX(CURRENT_USER(), '@', 1) AS name," +
			" (SELECT COUNT(*) FROM information_schema.processlist WHERE command = 'Binlog Dump') AS replicas")
		if applied.file != "" && row["absent"] == "1" {
			m.fail(c.otherSource(absent))
		} else if row["replicas"] == "0" && row["name"] == c["Source_User"] { // the connections of other users may be invisible
			m.fail(c.otherSource("has no connected replica"))
		}
	}
}

func (m *migration) subtractGTIDs(whole, part string) string {
	return m.from.value("SELECT GTID_SUBTRACT(" + quoteText(whole) + ", " + quoteText(part) + ")")
}

func (m *migration) isGTIDSubset(part, whole string) bool {
	return m.from.value("SELECT GTID_SUBSET("+quoteText(part)+", "+quoteText(whole)+")") == "1"
}
