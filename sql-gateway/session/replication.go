package session

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// replicaLock is the name prefix of the lock that elects the gateway that runs a channel. It cannot collide with user-level locks,
// whose names are lower case.
const replicaLock = "REPLICA "

// replicaPartBytes is the size in the source's binary log at which a transaction is applied in several parts.
const replicaPartBytes = 16 << 20

// replication is the gateway's part in MySQL replication: as a source, with the binary log, and as a replica, with channels.
type replication struct {
	changes  changes.Log // nil if the binary log is disabled
	channels *replica.Manager
	catalog  *catalog.Catalog
	globals  *sysvar.Globals
	version  string // the server version in binary log events
}

// newReplication creates the replication state from the parts of s that it needs. The gateway must have joined the cluster.
func newReplication(s *Server) *replication {
	r := &replication{changes: s.cfg.Changes, catalog: s.catalog, globals: s.globals, version: s.Version()}
	election := s.cluster.member.NewLockElection()
	r.channels = replica.NewManager(replica.Options{
		ID: s.cfg.GatewayID, Cluster: s.cluster.member.Cluster, Client: s.client, Now: time.Now, Logger: s.log,
		Lead: func(ctx context.Context, channel string) (bool, error) {
			return election.Campaign(ctx, replicaLock+channel)
		},
		Leave:   func(_ context.Context, channel string) { election.Resign(replicaLock + channel) },
		Dial:    replica.DialSource(s.log, replicaPartBytes),
		Session: s.newReplicaSession,
		Workers: func() int { return int(max(r.globals.Int("replica_parallel_workers"), 1)) },
		Table:   r.replicaTable,
		Gateway: s.ownClient,
		Failure: func(ctx context.Context, err error) (uint16, string) {
			e := toSQLError(ctx, err)
			return e.Code, e.Message
		},
		Passing: isTransient,
	})
	return r
}

// isTransient reports whether a replicated transaction failed for a reason unrelated to its contents: an undetermined commit, a
// conflict, a concurrent schema change, or an unavailable store or placement driver.
func isTransient(ctx context.Context, err error) bool {
	switch code := toSQLError(ctx, err).Code; code {
	case codeSchemaOutOfDate, codeTableDefChanged, mysql.ErrLockWaitTimeout, mysql.ErrLockDeadlock:
		return true
	default:
		return isUndetermined(err) || code >= codePDTimeout && code <= codeWriteConflict
	}
}

// replicaTable returns the base table with the given name, or nil if there is none.
func (r *replication) replicaTable(db, name string) *schema.Table {
	t, err := r.catalog.Current().BaseTable(db, name)
	if err != nil {
		return nil
	}
	return t
}

// channelControl runs the statements that manage replication channels, such as START REPLICA.
type channelControl struct{ *execution }

func (e channelControl) run(stmt *dialect.ReplicationStmt) error {
	err := replica.EditChannels(e.ctx, e.s.srv.client, func(edit *replica.Edit) error {
		if stmt.Op == dialect.ChangeSource {
			return e.changeSource(edit, stmt)
		}
		names, err := e.channels(edit, stmt)
		if err != nil {
			return err
		}
		if stmt.Op == dialect.StartReplica {
			if err := e.checkSkipCounter(edit, names); err != nil {
				return err
			}
		}
		for _, name := range names {
			if err := e.change(edit, stmt, name); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil {
		e.s.srv.replication.channels.Wake()
	}
	return err
}

// channels returns the channels that stmt applies to: the one that it names, or else all of them.
func (e channelControl) channels(edit *replica.Edit, stmt *dialect.ReplicationStmt) ([]string, error) {
	list, err := edit.Names()
	switch {
	case err != nil:
		return nil, err
	case stmt.Named && !slices.Contains(list, stmt.Channel):
		return nil, sqlError(codeNoChannel, "Replica channel '%s' does not exist.", stmt.Channel)
	case stmt.Named:
		return []string{stmt.Channel}, nil
	case len(list) == 0 && stmt.Op == dialect.StartReplica:
		return nil, errCode(mysql.ErrBadSlave)
	}
	return list, nil
}

// MySQL error codes that package parser/mysql does not define.
const (
	codeNoChannel       = 3074 // ER_REPLICA_CHANNEL_DOES_NOT_EXIST
	codeChannelMustStop = 3081 // ER_REPLICA_CHANNEL_MUST_STOP
	codeAmbiguousSkip   = 3086 // ER_REPLICA_CHANNEL_SQL_SKIP_COUNTER
)

var skipCounters = []string{"sql_replica_skip_counter", "sql_slave_skip_counter"}

// checkSkipCounter rejects starting several channels while the skip counter is set, which is meant for only one of them.
func (e channelControl) checkSkipCounter(edit *replica.Edit, names []string) error {
	if !slices.ContainsFunc(skipCounters, func(name string) bool { return e.s.srv.globals.Int(name) > 0 }) {
		return nil
	}
	stopped := 0
	for _, name := range names {
		ch, err := edit.Get(name)
		if err != nil {
			return err
		}
		failed, err := edit.Failed(ch)
		if err != nil {
			return err
		}
		if failed || !ch.Run {
			stopped++
		}
	}
	if stopped > 1 {
		return sqlError(codeAmbiguousSkip,
			"sql_replica_skip_counter is set and several channels are stopped; use START REPLICA FOR CHANNEL to choose one")
	}
	return nil
}

func errChannelRunning(name string) error {
	return sqlError(codeChannelMustStop,
		"This operation cannot be performed with running replication threads; run STOP REPLICA FOR CHANNEL '%s' first", name)
}

// change applies stmt to an existing channel.
func (e channelControl) change(edit *replica.Edit, stmt *dialect.ReplicationStmt, name string) error {
	ch, err := edit.Get(name)
	if err != nil {
		return err
	}
	switch stmt.Op {
	case dialect.StartReplica:
		return e.start(edit, stmt, ch)
	case dialect.StopReplica:
		if err := checkThreads(stmt); err != nil {
			return err
		}
		if !ch.Run {
			e.s.warn("Note", mysql.ErrSlaveWasNotRunning, mysql.MySQLErrName[mysql.ErrSlaveWasNotRunning].Raw)
			return nil
		}
		ch.Run = false
		return errors.Join(edit.Put(ch), edit.Stop(name))
	}
	if ch.Run {
		return errChannelRunning(name)
	}
	if stmt.Op == dialect.ResetReplica {
		if stmt.All {
			return edit.Drop(name)
		}
		return errors.Join(edit.SetPosition(name, replica.Position{}), e.warnChannel(edit, ch, "RESET REPLICA discarded the position"))
	}
	before := ch.Filter
	if err := setFilter(&ch.Filter, stmt.Options); err != nil {
		return err
	}
	if !reflect.DeepEqual(before, ch.Filter) {
		if err := e.warnChannel(edit, ch, "CHANGE REPLICATION FILTER changed the filters"); err != nil {
			return err
		}
	}
	return edit.Put(ch)
}

// checkThreads rejects starting or stopping only one of MySQL's I/O and SQL threads. There is no relay log: events are applied as
// they are read.
func checkThreads(stmt *dialect.ReplicationStmt) error {
	var words []string
	for _, o := range stmt.Options {
		words = append(words, o.Name)
	}
	threads := slices.DeleteFunc(slices.Clone(words), func(w string) bool { return w != "io_thread" && w != "sql_thread" })
	if len(words) == 0 || len(threads) == len(words) && len(words) == 2 && words[0] != words[1] {
		return nil
	}
	return errNotSupported("START REPLICA and STOP REPLICA with %s", strings.ToUpper(strings.Join(words, " ")))
}

func (e channelControl) start(edit *replica.Edit, stmt *dialect.ReplicationStmt, ch *replica.Channel) error {
	if err := checkThreads(stmt); err != nil {
		return err
	}
	if ch.Host == "" {
		return errCode(mysql.ErrBadSlave)
	}
	cluster, err := e.s.srv.cluster.member.Cluster(e.ctx)
	if err != nil {
		return err
	}
	if ch.Run && ch.Cluster == cluster {
		failed, err := edit.Failed(ch)
		if err != nil {
			return err
		}
		if !failed {
			e.s.warn("Note", mysql.ErrSlaveWasRunning, mysql.MySQLErrName[mysql.ErrSlaveWasRunning].Raw)
			return nil
		}
	}
	if ch.Until, err = untilOf(stmt.Until); err != nil {
		return err
	}
	ch.Run, ch.Cluster = true, cluster
	ch.Generation++
	for _, name := range skipCounters {
		if skip := e.s.srv.globals.Int(name); skip > 0 {
			ch.Skip = int(skip)
			if err := (globalStore{e.s.srv.cluster}).ResetVariables(e.ctx, name); err != nil {
				return err
			}
		}
	}
	return edit.Put(ch)
}

// untilOf returns the stop condition of START REPLICA UNTIL, or nil if there is none.
func untilOf(options []dialect.ReplicationOption) (*replica.Until, error) {
	if len(options) == 0 {
		return nil, nil
	}
	u := new(replica.Until)
	for _, o := range options {
		text := strings.Join(o.Values, ",")
		switch o.Name {
		case "log_file":
			u.File = text
		case "log_pos":
			pos, err := strconv.ParseUint(text, 10, 32)
			if err != nil {
				return nil, errCode(mysql.ErrBadSlaveUntilCond)
			}
			u.Pos = uint32(pos)
		case "sql_before_gtids":
			u.Before = strings.Join(strings.Fields(text), "")
		case "sql_after_gtids", "gtid_pos": // gtid_pos is MariaDB's name
			u.After = strings.Join(strings.Fields(text), "")
		default:
			return nil, errNotSupported("START REPLICA UNTIL %s", strings.ToUpper(o.Name))
		}
	}
	hasPosition := u.File != "" && u.Pos > 0
	if hasPosition && len(options) != 2 || !hasPosition && (len(options) != 1 || u.Before+u.After == "") {
		return nil, errCode(mysql.ErrBadSlaveUntilCond)
	}
	return u, errors.Join(replica.CheckGTIDs(u.Before), replica.CheckGTIDs(u.After))
}

// changeSource runs CHANGE REPLICATION SOURCE. A new host or log position replaces the stored replication position.
func (e channelControl) changeSource(edit *replica.Edit, stmt *dialect.ReplicationStmt) error {
	ch, err := edit.Get(stmt.Channel)
	if errors.Is(err, replica.ErrNoChannel) {
		ch = &replica.Channel{Name: stmt.Channel, Port: 3306, ConnectRetry: 60, Heartbeat: 30, ServerID: rand.Uint32() | 1<<31}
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
	if at != before {
		action := fmt.Sprintf("CHANGE REPLICATION SOURCE replaced the position %s:%d", before.File, before.Pos)
		if err := errors.Join(edit.SetPosition(ch.Name, at), e.warnChannel(edit, ch, action)); err != nil {
			return err
		}
	}
	if !slices.Equal(ignored, ch.IgnoreServers) {
		if err := e.warnChannel(edit, ch, "CHANGE REPLICATION SOURCE changed IGNORE_SERVER_IDS"); err != nil {
			return err
		}
	}
	return edit.Put(ch)
}

// sourceOptions applies the options of CHANGE REPLICATION SOURCE to a channel and its position.
type sourceOptions struct {
	ch         *replica.Channel
	at         *replica.Position
	host       string // host and port are the values from before the statement
	port       uint16
	positioned bool // the statement sets a log file or position
}

func (s *sourceOptions) apply(o dialect.ReplicationOption) (err error) {
	text := ""
	if len(o.Values) == 1 {
		text = o.Values[0]
	}
	number := func(limit uint64) uint64 {
		n, nerr := strconv.ParseUint(text, 10, 64)
		if nerr != nil || n > limit {
			err = errCode(mysql.ErrWrongArguments, "SOURCE_"+strings.ToUpper(o.Name))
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
		s.at.GTIDs = strings.Join(strings.Fields(text), "")
		err = replica.CheckGTIDs(s.at.GTIDs)
	case "connect_retry":
		ch.ConnectRetry = int(number(1 << 31))
	case "retry_count":
		ch.RetryCount = int(number(1 << 31))
	case "heartbeat_period":
		ch.Heartbeat, err = strconv.ParseFloat(text, 64)
		if err != nil || ch.Heartbeat < 0.001 || ch.Heartbeat > 4294967 {
			err = errCode(mysql.ErrSlaveHeartbeatValueOutOfRange, "4294967")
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
	return errNotSupported("CHANGE REPLICATION SOURCE TO SOURCE_%s = %s", strings.ToUpper(name), text)
}

// check validates the combination of options. For a new source, it resets the position to the start of the log unless the statement
// specifies a position or auto-positioning.
func (s *sourceOptions) check() error {
	ch := s.ch
	if ch.AutoPosition && s.positioned {
		return sqlError(1776, "Parameters SOURCE_LOG_FILE, SOURCE_LOG_POS, RELAY_LOG_FILE and RELAY_LOG_POS "+
			"cannot be set when SOURCE_AUTO_POSITION is active.")
	}
	if (ch.Host != s.host || ch.Port != s.port) && !s.positioned && !ch.AutoPosition {
		*s.at = replica.Position{Seq: s.at.Seq, Pos: 4}
	}
	return nil
}

// setFilter runs CHANGE REPLICATION FILTER. Each option replaces the existing rule of its kind.
func setFilter(f *replica.Filter, options []dialect.ReplicationOption) error {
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
			return sqlError(mysql.ErrParse, "You have an error in your SQL syntax: unknown filter %s", strings.ToUpper(o.Name))
		}
		for _, v := range values {
			if strings.HasSuffix(o.Name, "_table") != strings.Contains(v, ".") {
				return fmt.Errorf("filter %s: %w", strings.ToUpper(o.Name), errCode(mysql.ErrWrongTableName, v))
			}
		}
		*list = values
	}
	return nil
}

// WarnOfChannel implements show.Source.
func (s source) WarnOfChannel(ctx context.Context, name string) error {
	messages, err := replica.Warnings(ctx, s.e.s.srv.client, name)
	for _, message := range messages {
		s.e.s.warn("Warning", mysql.ErrBinlogUnsafeStatement, message)
	}
	return err
}

// Replication implements show.Source.
func (s source) Replication(ctx context.Context) ([]replica.Status, error) {
	list, err := replica.Statuses(ctx, s.e.s.srv.client)
	if err != nil || len(list) == 0 {
		return nil, err
	}
	cluster, err := s.e.s.srv.cluster.member.Cluster(ctx)
	for _, st := range list {
		st.Channel.Run = st.Channel.Run && st.Channel.Cluster == cluster // a channel restored from another cluster's backup does not run
	}
	return list, err
}
