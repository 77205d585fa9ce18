package replica

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// changeSource runs CHANGE REPLICATION SOURCE. A new host or log position replaces the stored replication position.
func (c control) changeSource(edit *Edit, stmt *dialect.ReplicationStmt) error {
	ch, err := edit.Get(stmt.Channel)
	created := errors.Is(err, ErrNoChannel)
	if created {
		ch = &Channel{Name: stmt.Channel, Port: 3306, ConnectRetry: 60, Heartbeat: 30, ServerID: rand.Uint32() | 1<<31}
	} else if err != nil {
		return err
	}
	if ch.Run {
		return errChannelRunning(ch.Name)
	}
	at, err := edit.Position(ch.Name)
	if err != nil {
		return err
	}
	ignored := ch.IgnoreServers
	before, set := at, sourceOptions{ch: ch, at: &at, host: ch.Host, port: ch.Port}
	for _, o := range stmt.Options {
		if err := set.apply(o); err != nil {
			return err
		}
	}
	if err := set.check(); err != nil {
		return err
	}
	if ch.AutoPosition && at.GTIDs == "" && !set.hasGTIDs {
		at.GTIDs = c.Purged()
	}
	if created {
		ch.SourceExpiresRows = ch.Host == ""
	}
	if at != before {
		action := fmt.Sprintf("CHANGE REPLICATION SOURCE replaced the position %s:%d", before.File, before.Pos)
		if err := errors.Join(edit.SetPosition(ch.Name, at), c.warnChannel(edit, ch, action)); err != nil {
			return err
		}
	}
	if !slices.Equal(ignored, ch.IgnoreServers) {
		if err := c.warnChannel(edit, ch, "CHANGE REPLICATION SOURCE changed IGNORE_SERVER_IDS"); err != nil {
			return err
		}
	}
	return edit.Put(ch)
}

// sourceOptions applies the options of CHANGE REPLICATION SOURCE to a channel and its position.
type sourceOptions struct {
	ch         *Channel
	at         *Position
	host       string // host and port are the values from before the statement
	port       uint16
	positioned bool // the statement sets a log file or position
	hasGTIDs   bool // the statement has SOURCE_GTID_SET
}

func (s *sourceOptions) apply(o dialect.ReplicationOption) (err error) {
	text := ""
	if len(o.Values) == 1 {
		text = o.Values[0]
	}
	number := func(limit uint64) uint64 {
		n, nerr := strconv.ParseUint(text, 10, 64)
		if nerr != nil || n > limit {
			err = mysql.NewErr(mysql.ErrWrongArguments, "SOURCE_"+strings.ToUpper(o.Name))
		}
		return n
	}
	ch := s.ch
	switch o.Name {
	case "host":
		ch.Host = text
	case "user":
		ch.User = text
	case "password":
		ch.Password = text
	case "port":
		ch.Port = uint16(number(1<<16 - 1))
	case "log_file":
		s.at.File, s.at.GTIDs, s.positioned = text, "", true
		s.at.Pos = max(s.at.Pos, 4)
	case "log_pos":
		s.at.Pos, s.at.GTIDs, s.positioned = uint32(number(1<<32-1)), "", true
	case "auto_position":
		ch.AutoPosition = number(1) == 1
	case "use_gtid": // MariaDB's
		ch.AutoPosition = !strings.EqualFold(text, "no")
	case "gtid_set":
		s.at.GTIDs, s.hasGTIDs = strings.Join(strings.Fields(text), ""), true
		err = CheckGTIDs(s.at.GTIDs)
	case "connect_retry":
		ch.ConnectRetry = int(number(1 << 31))
	case "retry_count":
		ch.RetryCount = int(number(1 << 31))
	case "heartbeat_period":
		ch.Heartbeat, err = strconv.ParseFloat(text, 64)
		if err != nil || ch.Heartbeat < 0.001 || ch.Heartbeat > 4294967 {
			err = mysql.NewErr(mysql.ErrSlaveHeartbeatValueOutOfRange, "4294967")
		}
	case "ssl":
		ch.TLS = number(1) == 1
	case "ssl_verify_server_cert":
		ch.VerifyCert = number(1) == 1
	case "ignore_server_ids":
		ch.IgnoreServers = nil
		for _, text = range o.Values {
			ch.IgnoreServers = append(ch.IgnoreServers, uint32(number(1<<32-1)))
		}
	default:
		return otherSourceOption(o.Name, text)
	}
	return err
}

// otherSourceOption accepts options that are not implemented, if their value matches the gateway's fixed behaviour.
func otherSourceOption(name, text string) error {
	always := map[string][]string{
		"get_source_public_key": {"0", "1"}, "get_master_public_key": {"0", "1"}, "require_row_format": {"0", "1"},
		"delay": {"0"}, "compression_algorithms": {"uncompressed", ""},
		"privilege_checks_user": {"null"}, "assign_gtids_to_anonymous_transactions": {"off"},
		"bind": {""}, "network_namespace": {""}, "gtid_only": {"0", "1"},
	}
	if slices.Contains(always[name], strings.ToLower(text)) {
		return nil
	}
	return sqlerr.NotSupported("CHANGE REPLICATION SOURCE TO SOURCE_%s = %s", strings.ToUpper(name), text)
}

// check validates the combination of options. For a new source, it resets the position to the start of the log unless the statement
// specifies a position or auto-positioning.
func (s *sourceOptions) check() error {
	ch := s.ch
	if ch.AutoPosition && s.positioned {
		return sqlerr.Errorf(1776, "Parameters SOURCE_LOG_FILE, SOURCE_LOG_POS, RELAY_LOG_FILE and RELAY_LOG_POS "+
			"cannot be set when SOURCE_AUTO_POSITION is active.")
	}
	if (ch.Host != s.host || ch.Port != s.port) && !s.positioned && !ch.AutoPosition {
		*s.at = Position{Seq: s.at.Seq, Pos: 4}
	}
	return nil
}

// setFilter runs CHANGE REPLICATION FILTER. Each option replaces the existing rule of its kind.
func setFilter(f *Filter, options []dialect.ReplicationOption) error {
	lists := map[string]*[]string{
		"replicate_do_db": &f.DoDB, "replicate_ignore_db": &f.IgnoreDB,
		"replicate_do_table": &f.DoTable, "replicate_ignore_table": &f.IgnoreTable,
		"replicate_wild_do_table": &f.WildDoTable, "replicate_wild_ignore_table": &f.WildIgnoreTable,
	}
	for _, o := range options {
		var values []string
		for _, v := range o.Values {
			values = append(values, strings.ToLower(v))
		}
		if o.Name == "replicate_rewrite_db" && len(values)%2 == 0 {
			f.RewriteDB = nil
			for pair := range slices.Chunk(o.Values, 2) {
				f.RewriteDB = append(f.RewriteDB, [2]string(pair))
			}
			continue
		}
		list := lists[o.Name]
		if list == nil {
			return sqlerr.Errorf(mysql.ErrParse, "You have an error in your SQL syntax: unknown filter %s", strings.ToUpper(o.Name))
		}
		for _, v := range values {
			if strings.HasSuffix(o.Name, "_table") != strings.Contains(v, ".") {
				return fmt.Errorf("filter %s: %w", strings.ToUpper(o.Name), mysql.NewErr(mysql.ErrWrongTableName, v))
			}
		}
		*list = values
	}
	return nil
}
