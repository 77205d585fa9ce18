package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// ReplicationStmt is a statement that configures or controls an inbound replication channel.
type ReplicationStmt struct {
	statementNode
	Op ReplicationOp
	// Channel is the name in the FOR CHANNEL clause, and Named reports whether the clause is present. An empty name denotes the
	// default channel. Without the clause, CHANGE REPLICATION SOURCE applies to the default channel, and the other statements to
	// all channels.
	Channel string
	Named   bool
	// Options are the options of CHANGE, or the thread types of START and STOP, in statement order.
	Options []ReplicationOption
	// Until holds the options of the UNTIL clause of START REPLICA.
	Until []ReplicationOption
	// All is set for RESET REPLICA ALL.
	All bool
}

// Accept implements ast.Node.
func (n *ReplicationStmt) Accept(v ast.Visitor) (ast.Node, bool) { return accept(n, v, nil) }

// ReplicationOp is the kind of a ReplicationStmt.
type ReplicationOp uint8

// The replication statements. MySQL's older spellings, such as CHANGE MASTER TO and START SLAVE, are accepted too.
const (
	ChangeSource ReplicationOp = iota // CHANGE REPLICATION SOURCE TO
	ChangeFilter                      // CHANGE REPLICATION FILTER
	StartReplica
	StopReplica
	ResetReplica
)

// ReplicationOption is name = value. Name is in lower case, without the SOURCE_ or MASTER_ prefix.
type ReplicationOption struct {
	Name string
	// Values holds the single value, or the elements of a list. A list of pairs is flattened.
	Values []string
}

func init() {
	extend(
		replication("change replication source to", ChangeSource),
		replication("change master to", ChangeSource),
		replication("change replication filter", ChangeFilter),
		replication("start replica|slave", StartReplica),
		replication("stop replica|slave", StopReplica),
		replication("reset replica|slave", ResetReplica),
	)
}

func replication(trigger string, op ReplicationOp) extension {
	return statement(trigger, func(s *source) ast.StmtNode {
		stmt := &ReplicationStmt{Op: op}
		switch op {
		case ChangeSource, ChangeFilter:
			stmt.Options = s.replicationOptions()
		case StartReplica, StopReplica:
			if stmt.Options = s.threadTypes(); op == StartReplica && s.Accept("until") {
				stmt.Until = s.replicationOptions()
			}
		case ResetReplica:
			stmt.All = s.Accept("all")
		}
		stmt.Channel, stmt.Named = s.channel()
		return stmt
	})
}

// threadTypes parses the thread types of START or STOP REPLICA without validating them. The session reports unknown ones.
func (s *source) threadTypes() (list []ReplicationOption) {
	for ; !s.Match(s.Pos, "until|for|channel|$"); s.Next() {
		if !s.Is(",") {
			list = append(list, ReplicationOption{Name: strings.ToLower(s.Peek(0).Text)})
		}
	}
	return list
}

// channel parses an optional FOR CHANNEL 'name' clause.
func (s *source) channel() (name string, named bool) {
	if !s.Accept("for", "channel") {
		return "", false
	}
	return strings.ToLower(s.optionValue()), true
}

// replicationOptions parses a comma-separated list of name = value.
func (s *source) replicationOptions() (list []ReplicationOption) {
	for more := true; more; more = s.Accept(",") {
		if s.Peek(0).Kind != syntax.Word {
			s.Unexpected()
		}
		name := strings.TrimPrefix(strings.TrimPrefix(strings.ToLower(s.Identifier()), "source_"), "master_")
		s.Expect("=")
		list = append(list, ReplicationOption{name, s.optionValues()})
	}
	return list
}

// optionValues parses a value, or a parenthesized list of values or pairs.
func (s *source) optionValues() []string {
	if !s.Accept("(") {
		return []string{s.optionValue()}
	}
	list := []string{}
	for s.Peek(0).Depth > 0 {
		if s.Accept("(") || s.Accept(")") || s.Accept(",") {
			continue
		}
		value := s.optionValue()
		for s.Accept(".") { // db.table
			value += "." + s.optionValue()
		}
		list = append(list, value)
	}
	s.Expect(")")
	return list
}

// optionValue parses a string, number or identifier. Backslash escapes in strings are decoded regardless of the SQL mode.
func (s *source) optionValue() string {
	switch t := s.Peek(0); {
	case t.Kind == syntax.String && t.Form != syntax.Open:
		s.Next()
		return t.Value(mysql.ModeNone)
	case t.Kind == syntax.Number:
		s.Next()
		return t.Text
	}
	return s.Identifier()
}
