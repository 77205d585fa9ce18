package replica

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// control is one execution of a statement that manages channels.
type control struct {
	Options
	now  time.Time
	warn func(schema.Warning)
}

// Control runs a statement that manages channels, such as START REPLICA. now is the statement's time, and warn receives its notes.
func (m *Manager) Control(ctx context.Context, stmt *dialect.ReplicationStmt, now time.Time, warn func(schema.Warning)) error {
	c := control{m.o, now, warn}
	err := EditChannels(ctx, c.Client, func(edit *Edit) error {
		if stmt.Op == dialect.ChangeSource {
			return c.changeSource(edit, stmt)
		}
		names, err := c.channels(edit, stmt)
		if err != nil {
			return err
		}
		if stmt.Op == dialect.StartReplica {
			if err := c.checkSkipCounter(edit, names); err != nil {
				return err
			}
		}
		for _, name := range names {
			if err := c.change(ctx, edit, stmt, name); err != nil {
				return err
			}
		}
		return nil
	})
	if err == nil {
		m.Wake()
	}
	return err
}

// channels returns the channels that stmt applies to: the one that it names, or else all of them.
func (c control) channels(edit *Edit, stmt *dialect.ReplicationStmt) ([]string, error) {
	list, err := edit.Names()
	switch {
	case err != nil:
		return nil, err
	case stmt.Named && !slices.Contains(list, stmt.Channel):
		return nil, sqlerr.Errorf(codeNoChannel, "Replica channel '%s' does not exist.", stmt.Channel)
	case stmt.Named:
		return []string{stmt.Channel}, nil
	case len(list) == 0 && stmt.Op == dialect.StartReplica:
		return nil, mysql.NewErr(mysql.ErrBadSlave)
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
func (c control) checkSkipCounter(edit *Edit, names []string) error {
	if !slices.ContainsFunc(skipCounters, func(name string) bool { return c.Variable(name) > 0 }) {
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
		return sqlerr.Errorf(codeAmbiguousSkip,
			"sql_replica_skip_counter is set and several channels are stopped; use START REPLICA FOR CHANNEL to choose one")
	}
	return nil
}

func errChannelRunning(name string) error {
	return sqlerr.Errorf(codeChannelMustStop,
		"This operation cannot be performed with running replication threads; run STOP REPLICA FOR CHANNEL '%s' first", name)
}

// change applies stmt to an existing channel.
func (c control) change(ctx context.Context, edit *Edit, stmt *dialect.ReplicationStmt, name string) error {
	ch, err := edit.Get(name)
	if err != nil {
		return err
	}
	switch stmt.Op {
	case dialect.StartReplica:
		return c.start(ctx, edit, stmt, ch)
	case dialect.StopReplica:
		if err := checkThreads(stmt); err != nil {
			return err
		}
		if !ch.Run {
			c.note(mysql.ErrSlaveWasNotRunning)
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
		return errors.Join(edit.SetPosition(name, Position{}), c.warnChannel(edit, ch, "RESET REPLICA discarded the position"))
	}
	before := ch.Filter
	if err := setFilter(&ch.Filter, stmt.Options); err != nil {
		return err
	}
	if !reflect.DeepEqual(before, ch.Filter) {
		if err := c.warnChannel(edit, ch, "CHANGE REPLICATION FILTER changed the filters"); err != nil {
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
	return sqlerr.NotSupported("START REPLICA and STOP REPLICA with %s", strings.ToUpper(strings.Join(words, " ")))
}

func (c control) start(ctx context.Context, edit *Edit, stmt *dialect.ReplicationStmt, ch *Channel) error {
	if err := checkThreads(stmt); err != nil {
		return err
	}
	if ch.Host == "" {
		return mysql.NewErr(mysql.ErrBadSlave)
	}
	cluster, err := c.Cluster(ctx)
	if err != nil {
		return err
	}
	if ch.Run && ch.Cluster == cluster {
		failed, err := edit.Failed(ch)
		if err != nil {
			return err
		}
		if !failed {
			c.note(mysql.ErrSlaveWasRunning)
			return nil
		}
	}
	if ch.Until, err = untilOf(stmt.Until); err != nil {
		return err
	}
	ch.Run, ch.Cluster = true, cluster
	ch.Generation++
	for _, name := range skipCounters {
		if skip := c.Variable(name); skip > 0 {
			ch.Skip = int(skip)
			if err := c.ResetVariables(ctx, name); err != nil {
				return err
			}
		}
	}
	return edit.Put(ch)
}

// untilOf returns the stop condition of START REPLICA UNTIL, or nil if there is none.
func untilOf(options []dialect.ReplicationOption) (*Until, error) {
	if len(options) == 0 {
		return nil, nil
	}
	u := new(Until)
	for _, o := range options {
		text := strings.Join(o.Values, ",")
		switch o.Name {
		case "log_file":
			u.File = text
		case "log_pos":
			pos, err := strconv.ParseUint(text, 10, 32)
			if err != nil {
				return nil, mysql.NewErr(mysql.ErrBadSlaveUntilCond)
			}
			u.Pos = uint32(pos)
		case "sql_before_gtids":
			u.Before = strings.Join(strings.Fields(text), "")
		case "sql_after_gtids", "gtid_pos": // gtid_pos is MariaDB's name
			u.After = strings.Join(strings.Fields(text), "")
		default:
			return nil, sqlerr.NotSupported("START REPLICA UNTIL %s", strings.ToUpper(o.Name))
		}
	}
	hasPosition := u.File != "" && u.Pos > 0
	if hasPosition && len(options) != 2 || !hasPosition && (len(options) != 1 || u.Before+u.After == "") {
		return nil, mysql.NewErr(mysql.ErrBadSlaveUntilCond)
	}
	return u, errors.Join(CheckGTIDs(u.Before), CheckGTIDs(u.After))
}

// Statuses returns the status of each channel.
func (m *Manager) Statuses(ctx context.Context) ([]Status, error) {
	list, err := Statuses(ctx, m.o.Client)
	if err != nil || len(list) == 0 {
		return nil, err
	}
	cluster, err := m.o.Cluster(ctx)
	for _, st := range list {
		st.Channel.Run = st.Channel.Run && st.Channel.Cluster == cluster // a channel restored from another cluster's backup does not run
	}
	return list, err
}

func (c control) note(code uint16) {
	c.warn(schema.Warning{Note: true, Code: code, Message: mysql.MySQLErrName[code].Raw})
}

// warnChannel stores a warning about an action of this statement on a channel.
func (c control) warnChannel(edit *Edit, ch *Channel, action string) error {
	return edit.Warn(c.Logger, ch, c.now, action)
}
