package dialect

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// ReplicationStmt is a statement about a channel that the cluster replicates from.
type ReplicationStmt struct {
	*ast.BinlogStmt // which is no part of it: only the parser's own types are statements
	Op              ReplicationOp
	// Channel is empty for the channel without a name, or, without Named, for all.
	Channel string
	Named   bool
	// Options are those of CHANGE, or the threads of START and STOP, in the order of the text.
	Options []ReplicationOption
	// Until is what START REPLICA UNTIL says of the end.
	Until []ReplicationOption
	// All: RESET REPLICA ALL.
	All bool
}

// ReplicationOp is what a ReplicationStmt does.
type ReplicationOp uint8

// The statements, which also have MySQL's older words: CHANGE MASTER TO, START SLAVE and so on.
const (
	ChangeSource ReplicationOp = iota // CHANGE REPLICATION SOURCE TO
	ChangeFilter                      // CHANGE REPLICATION FILTER
	StartReplica
	StopReplica
	ResetReplica
)

// ReplicationOption is name = value. Name is in lower case, and without SOURCE_ and MASTER_.
type ReplicationOption struct {
	Name string
	// Values has the one value, or the elements of a list. Those of a list of pairs are next to each other.
	Values []string
}

// replicationForms are the beginnings of the statements.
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
		statementForms = append(statementForms, statementForm{f.words, false, func(s *source, _ Parser) (ast.StmtNode, error) { return replication(s, f.op, words) }})
	}
	for words, tp := range map[string]ast.ShowStmtType{
		"show replica status": ast.ShowReplicaStatus, "show slave status": ShowSlaveStatus, "show all replicas status": ast.ShowReplicaStatus, "show all slaves status": ShowSlaveStatus,
	} {
		n := len(strings.Fields(words))
		statementForms = append(statementForms, statementForm{words, false, func(s *source, _ Parser) (ast.StmtNode, error) { return showChannel(s, tp, n) }})
	}
}

// replication reads a statement behind its first words.
func replication(s *source, op ReplicationOp, words int) (ast.StmtNode, error) {
	stmt := &ReplicationStmt{BinlogStmt: &ast.BinlogStmt{}, Op: op}
	rest := s.tokens[words:]
	var ok bool
	if rest, stmt.Channel, stmt.Named, ok = forChannel(rest); !ok {
		return nil, nil
	}
	if op == ResetReplica && len(rest) == 1 && rest[0].Word == "all" {
		stmt.All, rest = true, nil
	}
	if op == StartReplica || op == StopReplica {
		if at := slices.IndexFunc(rest, func(t syntax.Part) bool { return t.Word == "until" }); at >= 0 && op == StartReplica {
			if stmt.Until, ok = replicationOptions(rest[at+1:]); !ok {
				return nil, nil
			}
			rest = rest[:at]
		}
		threads(stmt, rest)
		return stmt, nil
	}
	if stmt.Options, ok = replicationOptions(rest); !ok {
		return nil, nil
	}
	if (op == ChangeSource || op == ChangeFilter) != (len(stmt.Options) > 0) {
		return nil, nil
	}
	return stmt, nil
}

// replicationOptions reads options with commas between them.
func replicationOptions(rest []syntax.Part) (list []ReplicationOption, ok bool) {
	for len(rest) > 0 {
		if len(list) > 0 {
			if rest[0].Word != "," {
				return nil, false
			}
			rest = rest[1:]
		}
		var o ReplicationOption
		if o, rest = replicationOption(rest); o.Name == "" {
			return nil, false
		}
		list = append(list, o)
	}
	return list, true
}

// threads takes what START and STOP say of threads as options: the session names what it does not know.
func threads(stmt *ReplicationStmt, rest []syntax.Part) {
	for _, t := range rest {
		if t.Word != "," {
			stmt.Options = append(stmt.Options, ReplicationOption{Name: strings.ToLower(t.Text)})
		}
	}
}

// forChannel takes FOR CHANNEL 'name' off the end.
func forChannel(tokens []syntax.Part) (rest []syntax.Part, name string, named, ok bool) {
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

// replicationOption reads name = value, or a list of values or pairs in parentheses.
func replicationOption(tokens []syntax.Part) (o ReplicationOption, rest []syntax.Part) {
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
	text := ""
	for i, t := range tokens[3 : 3+end] {
		switch t.Word {
		case "(", ")", ",":
			continue
		case ".":
			text = "."
			continue
		}
		val, ok := optionValue(t)
		if !ok {
			return o, nil
		}
		if text == "." && i > 0 { // db.table
			list[len(list)-1] += "." + val
			text = ""
			continue
		}
		list = append(list, val)
	}
	return ReplicationOption{name, list}, tokens[4+end:]
}

// optionValue is what a string, a number or a name says. Strings may have backslashes.
func optionValue(t syntax.Part) (string, bool) {
	switch t.Kind {
	case syntax.String:
		return t.Value(mysql.ModeNone), t.Form != syntax.Open
	case syntax.Number:
		return t.Text, true
	}
	return t.Identifier()
}

// showChannel reads SHOW REPLICA STATUS with a channel: Table is its name.
func showChannel(s *source, tp ast.ShowStmtType, words int) (ast.StmtNode, error) {
	rest, name, named, ok := forChannel(s.tokens[words:])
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
