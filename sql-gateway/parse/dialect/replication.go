package dialect

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// ReplicationStmt is a statement that configures or controls an inbound replication channel.
type ReplicationStmt struct {
	*ast.BinlogStmt // embedded only to implement ast.StmtNode, which has unexported methods
	Op              ReplicationOp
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

// replicationForms lists the leading keywords of the replication statements.
var replicationForms = []struct {
	words string
	op    ReplicationOp
}{
	{"change replication source to", ChangeSource}, {"change master to", ChangeSource}, {"change replication filter", ChangeFilter},
	{"start replica", StartReplica}, {"start slave", StartReplica}, {"stop replica", StopReplica}, {"stop slave", StopReplica},
	{"reset replica", ResetReplica}, {"reset slave", ResetReplica},
}

func init() {
	for _, f := range replicationForms {
		words := len(strings.Fields(f.words))
		statementForms = append(statementForms, statementForm{f.words, false, func(s *source, _ Parser) (ast.StmtNode, error) {
			return parseReplication(s, f.op, words)
		}})
	}
	for words, tp := range map[string]ast.ShowStmtType{
		"show replica status": ast.ShowReplicaStatus, "show slave status": ShowSlaveStatus,
		"show all replicas status": ast.ShowReplicaStatus, "show all slaves status": ShowSlaveStatus,
	} {
		n := len(strings.Fields(words))
		statementForms = append(statementForms, statementForm{words, false, func(s *source, _ Parser) (ast.StmtNode, error) {
			return parseShowReplicaStatus(s, tp, n)
		}})
	}
}

// parseReplication parses a replication statement. words is the number of its leading keywords.
func parseReplication(s *source, op ReplicationOp, words int) (ast.StmtNode, error) {
	stmt := &ReplicationStmt{BinlogStmt: &ast.BinlogStmt{}, Op: op}
	rest := s.tokens[words:]
	var ok bool
	if rest, stmt.Channel, stmt.Named, ok = cutForChannel(rest); !ok {
		return nil, nil
	}
	if op == ResetReplica && len(rest) == 1 && rest[0].Word == "all" {
		stmt.All, rest = true, nil
	}
	if op == StartReplica || op == StopReplica {
		if at := slices.IndexFunc(rest, func(t syntax.Part) bool { return t.Word == "until" }); at >= 0 && op == StartReplica {
			if stmt.Until, ok = parseReplicationOptions(rest[at+1:]); !ok {
				return nil, nil
			}
			rest = rest[:at]
		}
		addThreadOptions(stmt, rest)
		return stmt, nil
	}
	if stmt.Options, ok = parseReplicationOptions(rest); !ok {
		return nil, nil
	}
	if (op == ChangeSource || op == ChangeFilter) != (len(stmt.Options) > 0) {
		return nil, nil
	}
	return stmt, nil
}

// parseReplicationOptions parses a comma-separated list of options.
func parseReplicationOptions(rest []syntax.Part) (list []ReplicationOption, ok bool) {
	for len(rest) > 0 {
		if len(list) > 0 {
			if rest[0].Word != "," {
				return nil, false
			}
			rest = rest[1:]
		}
		var o ReplicationOption
		if o, rest = parseReplicationOption(rest); o.Name == "" {
			return nil, false
		}
		list = append(list, o)
	}
	return list, true
}

// addThreadOptions adds the thread types of START or STOP REPLICA to stmt.Options without validating them. The session reports
// unknown ones.
func addThreadOptions(stmt *ReplicationStmt, rest []syntax.Part) {
	for _, t := range rest {
		if t.Word != "," {
			stmt.Options = append(stmt.Options, ReplicationOption{Name: strings.ToLower(t.Text)})
		}
	}
}

// cutForChannel removes a trailing FOR CHANNEL 'name' clause. named reports whether there was one, and ok is false if it is
// malformed.
func cutForChannel(tokens []syntax.Part) (rest []syntax.Part, name string, named, ok bool) {
	n := len(tokens)
	if n < 2 || tokens[n-2].Word != "channel" {
		return tokens, "", false, true
	}
	if n < 3 || tokens[n-3].Word != "for" {
		return nil, "", false, false
	}
	name, ok = optionValue(tokens[n-1])
	return tokens[:n-3], strings.ToLower(name), true, ok
}

// parseReplicationOption parses name = value, where the value may be a parenthesized list of values or pairs. On a syntax error
// o.Name is empty.
func parseReplicationOption(tokens []syntax.Part) (o ReplicationOption, rest []syntax.Part) {
	if len(tokens) < 3 || tokens[1].Word != "=" {
		return o, nil
	}
	name := strings.TrimPrefix(strings.TrimPrefix(tokens[0].Word, "source_"), "master_")
	if tokens[2].Word != "(" {
		val, ok := optionValue(tokens[2])
		if !ok {
			return o, nil
		}
		return ReplicationOption{name, []string{val}}, tokens[3:]
	}
	end := slices.IndexFunc(tokens[3:], func(t syntax.Part) bool { return t.Word == ")" && t.Depth == tokens[2].Depth })
	if end < 0 {
		return o, nil
	}
	list := []string{}
	separator := ""
	for i, t := range tokens[3 : 3+end] {
		switch t.Word {
		case "(", ")", ",":
			continue
		case ".":
			separator = "."
			continue
		}
		val, ok := optionValue(t)
		if !ok {
			return o, nil
		}
		if separator == "." && i > 0 { // db.table
			list[len(list)-1] += "." + val
			separator = ""
			continue
		}
		list = append(list, val)
	}
	return ReplicationOption{name, list}, tokens[4+end:]
}

// optionValue returns the value of a string, number or identifier. Backslash escapes in strings are decoded regardless of the SQL
// mode.
func optionValue(t syntax.Part) (string, bool) {
	switch t.Kind {
	case syntax.String:
		return t.Value(mysql.ModeNone), t.Form != syntax.Open
	case syntax.Number:
		return t.Text, true
	}
	return t.Identifier()
}

// parseShowReplicaStatus parses SHOW REPLICA STATUS [FOR CHANNEL 'name']. It stores the channel name in ShowStmt.Table.
func parseShowReplicaStatus(s *source, tp ast.ShowStmtType, words int) (ast.StmtNode, error) {
	rest, name, named, ok := cutForChannel(s.tokens[words:])
	if len(rest) == 1 && rest[0].Word == "nonblocking" {
		rest = nil
	}
	if !ok || len(rest) > 0 {
		return nil, nil
	}
	stmt := &ast.ShowStmt{Tp: tp}
	if named {
		stmt.Table = &ast.TableName{Name: ast.NewCIStr(name)}
	}
	return stmt, nil
}
