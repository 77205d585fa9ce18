package mysqlimport

import (
	"context"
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

func readIdentity(ctx context.Context, q querier) (i identity, err error) {
	rows, err := queryRows(ctx, q, "SHOW GLOBAL VARIABLES WHERE variable_name IN ('server_id', 'server_uuid')")
	for _, row := range rows {
		if row[0] == "server_id" {
			i.id = row[1]
		} else {
			i.uuid = row[1]
		}
	}
	return i, err
}

// checkSame returns an error unless a new connection to the source has reached the same server.
func (i identity) checkSame(now identity) error {
	if now != i {
		return fmt.Errorf("the source's address now leads to another server (%s, before: %s): use the address of one server", now, i)
	}
	return nil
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

// checkSource waits until a channel is connected, and returns errOtherSource unless it reads the log of from.
func checkSource(ctx context.Context, from *server, to querier, name string) error {
	if err := awaitPosition(ctx, from, to, name, position{}, nil); err != nil { // compares the identities
		return err
	}
	c, err := readChannel(ctx, to, name)
	if err != nil {
		return err
	}
	// Identities are not unique: clones share them, and MariaDB's server_id is 1 by default. So the logs must agree too.
	end, err := logEnd(ctx, from)
	if err != nil {
		return err
	}
	applied, err := c.applied()
	if err != nil {
		return err
	}
	if c["Auto_Position"] == "1" && end.gtids != "" {
		subset, err := isGTIDSubset(ctx, from, c["Executed_Gtid_Set"], end.gtids)
		if err == nil && !subset {
			err = c.otherSource("lacks transactions that the channel has applied")
		}
		return err
	}
	absent := fmt.Sprintf("has no log position %s:%d, which the channel has applied", applied.file, applied.offset)
	if applied.compare(end) > 0 {
		return c.otherSource(absent)
	}
	if from.identity.uuid != "" {
		return nil
	}
	// BINLOG_GTID_POS is also NULL after an event that exceeds max_allowed_packet, so it proves nothing for larger offsets.
	offset := strconv.FormatUint(applied.offset, 10)
	row, err := queryRow(ctx, from, "SELECT "+offset+" <= @@max_allowed_packet"+
		" AND BINLOG_GTID_POS("+quoteText(applied.file)+", "+offset+") IS NULL AS absent,"+
		" SUBSTRING_INDEX(CURRENT_USER(), '@', 1) AS name,"+
		" (SELECT COUNT(*) FROM information_schema.processlist WHERE command = 'Binlog Dump') AS replicas")
	switch {
	case err != nil:
		return fmt.Errorf("source: %w", err)
	case applied.file != "" && row["absent"] == "1":
		return c.otherSource(absent)
	case row["replicas"] == "0" && row["name"] == c["Source_User"]: // the connections of other users may be invisible
		return c.otherSource("has no connected replica")
	}
	return nil
}

func isGTIDSubset(ctx context.Context, q querier, part, whole string) (bool, error) {
	row, err := queryRow(ctx, q, "SELECT GTID_SUBSET("+quoteText(part)+", "+quoteText(whole)+") AS subset")
	return row["subset"] == "1", err
}
