package dialect

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// TableStmt is CHECK, CHECKSUM or REPAIR TABLE, or what Upkeep makes one of. The parser has a statement of the same form.
type TableStmt struct {
	*ast.OptimizeTableStmt
	// Op is the statement's first word, in lower case.
	Op string
	// Options are the words behind the tables, such as QUICK, in lower case.
	Options []string
	// OfPartitions: the statement is about some partitions of its one table, or about all if it names none.
	OfPartitions bool
	Partitions   []ast.CIStr
}

// Kinds of SHOW statements that the parser does not have.
const (
	// ShowEngineStatus is SHOW ENGINE INNODB STATUS.
	ShowEngineStatus ast.ShowStmtType = 1000 + iota
	// ShowBinaryLogs is SHOW BINARY LOGS and SHOW MASTER LOGS.
	ShowBinaryLogs
	// ShowReplicas is SHOW REPLICAS and SHOW SLAVE HOSTS.
	ShowReplicas
	// ShowCreateTrigger is SHOW CREATE TRIGGER. Table is the trigger's name.
	ShowCreateTrigger
	// ShowCreateFunction is SHOW CREATE FUNCTION.
	ShowCreateFunction
	// ShowCreateEvent is SHOW CREATE EVENT.
	ShowCreateEvent
	// ShowSlaveStatus is SHOW REPLICA STATUS with MySQL's older names.
	ShowSlaveStatus
	// ShowLogEvents is SHOW BINLOG EVENTS.
	ShowLogEvents
)

// statementForm is a form of statement: its first words, or all of them, and how it is read.
type statementForm struct {
	words string
	whole bool
	read  func(s *source, parse Parser) (ast.StmtNode, error)
}

// source is the text of a statement with its tokens, but for the semicolon at its end.
type source struct {
	text   string
	tokens []syntax.Part
}

var statementForms = []statementForm{
	{"start transaction", false, startTransaction},
	{"set local transaction", false, setLocal},
	{"begin work", true, without},
	{"commit work", false, without},
	{"rollback work", false, without},
	{"show storage engines", true, as("SHOW ENGINES")},
	{"show engine innodb status", true, show(ShowEngineStatus)},
	{"show binary logs", true, show(ShowBinaryLogs)},
	{"show master logs", true, show(ShowBinaryLogs)},
	{"show binlog events", false, showLogEvents},
	{"purge binary logs", false, purgeLogs},
	{"purge master logs", false, purgeLogs},
	{"show replicas", true, show(ShowReplicas)},
	{"show slave hosts", true, show(ShowReplicas)},
	{"show warnings limit", false, showLimited(ast.ShowWarnings)},
	{"show errors limit", false, showLimited(ast.ShowErrors)},
	{"show create trigger", false, showProgram(ShowCreateTrigger)},
	{"show create function", false, showProgram(ShowCreateFunction)},
	{"show create event", false, showProgram(ShowCreateEvent)},
	{"explain extended", false, without},
	{"explain partitions", false, without},
	{"explain format = tree", false, explainTree},
	{"explain analyze format = tree", false, explainTree},
	{"explain", false, describeLike},
	{"describe", false, describeLike},
	{"desc", false, describeLike},
	{"grant", false, grantAdmin},
	{"alter user", false, alterDefaultRole},
	{"alter table", false, analyzeAll},
	{"alter view", false, alterView},
	{"alter algorithm", false, alterView},
	{"alter definer", false, alterView},
	{"alter sql security", false, alterView},
	{"call", false, callQuoted},
	{"alter procedure", false, alterRoutine},
	{"alter function", false, alterRoutine},
	{"drop procedure", false, dropRoutine},
	{"drop function", false, dropRoutine},
	{"drop trigger", false, dropRoutine},
	{"drop event", false, dropRoutine},
	{"check table", false, tables},
	{"checksum table", false, tables},
	{"repair table", false, tables},
	{"repair local table", false, tables},
	{"restore database", false, restoreAs},
	{"restore schema", false, restoreAs},
	{"restore table", false, restoreAs},
	{"repair no_write_to_binlog table", false, tables},
}

// Parser parses a text.
type Parser func(text string) ([]ast.StmtNode, error)

// Statement reads a text of one statement that parse has refused: it writes it as one that the parser knows, and changes the tree that comes
// of it to what was meant. It returns nil for what it does not know either.
func Statement(text string, mode mysql.SQLMode, parse Parser) ast.StmtNode {
	s := &source{text, syntax.Parts(text, mode)}
	for len(s.tokens) > 0 && s.tokens[len(s.tokens)-1].Word == ";" {
		s.tokens = s.tokens[:len(s.tokens)-1]
	}
	for _, form := range statementForms {
		words := strings.Fields(form.words)
		if !s.begins(words) || form.whole && len(s.tokens) > len(words) {
			continue
		}
		stmt, err := form.read(s, parse)
		if err == nil && stmt != nil {
			stmt.SetText(nil, text)
			return stmt
		}
	}
	return nil
}

// begins reports whether the statement begins with words.
func (s *source) begins(words []string) bool {
	return len(s.tokens) >= len(words) && slices.EqualFunc(s.tokens[:len(words)], words, func(t syntax.Part, w string) bool { return t.Word == w })
}

// one parses a text of one statement.
func (p Parser) one(src string) (ast.StmtNode, error) {
	stmts, err := p(src)
	if err != nil || len(stmts) != 1 {
		return nil, err
	}
	return stmts[0], nil
}

// as reads a statement that is another one.
func as(other string) func(*source, Parser) (ast.StmtNode, error) {
	return func(_ *source, parse Parser) (ast.StmtNode, error) { return parse.one(other) }
}

// show reads a SHOW statement of a kind that the parser does not have.
func show(tp ast.ShowStmtType) func(*source, Parser) (ast.StmtNode, error) {
	return func(*source, Parser) (ast.StmtNode, error) { return &ast.ShowStmt{Tp: tp}, nil }
}

// showProgram reads a SHOW CREATE of a stored program.
func showProgram(tp ast.ShowStmtType) func(*source, Parser) (ast.StmtNode, error) {
	return func(s *source, _ Parser) (ast.StmtNode, error) {
		name, ok := s.programName(3)
		if !ok {
			return nil, nil
		}
		return &ast.ShowStmt{Tp: tp, Table: name}, nil
	}
}

// without leaves out the second word: WORK, or what MySQL has dropped as it is always shown.
func without(s *source, parse Parser) (ast.StmtNode, error) {
	return parse.one(s.text[:s.tokens[1].From] + s.text[s.tokens[1].To():])
}

// explainTree reads a format that the parser knows in quotes alone.
func explainTree(s *source, parse Parser) (ast.StmtNode, error) {
	i := slices.IndexFunc(s.tokens, func(tok syntax.Part) bool { return tok.Word == "tree" })
	return parse.one(s.text[:s.tokens[i].From] + "'tree'" + s.text[s.tokens[i].To():])
}

// describeLike is DESCRIBE t 'pattern'.
func describeLike(s *source, parse Parser) (ast.StmtNode, error) {
	last := len(s.tokens) - 1
	if last < 2 || s.tokens[last].Kind != syntax.String {
		return nil, nil
	}
	return parse.one("SHOW COLUMNS FROM " + s.text[s.tokens[1].From:s.tokens[last].From] + " LIKE " + s.text[s.tokens[last].From:s.tokens[last].To()])
}

// tableOptions may follow the names of tables.
var tableOptions = []string{"for", "upgrade", "quick", "fast", "medium", "extended", "changed", "use_frm"}

func tables(s *source, parse Parser) (ast.StmtNode, error) {
	table := slices.IndexFunc(s.tokens, func(tok syntax.Part) bool { return tok.Word == "table" })
	end := len(s.tokens)
	stmt := &TableStmt{Op: s.tokens[0].Word}
	// A name comes first, or after a comma or a point, whatever it is.
	for end > table+2 && slices.Contains(tableOptions, s.tokens[end-1].Word) && s.tokens[end-2].Word != "," && s.tokens[end-2].Word != "." {
		end--
		stmt.Options = append(stmt.Options, s.tokens[end].Word)
	}
	slices.Reverse(stmt.Options)
	like, err := parse.one("OPTIMIZE " + s.text[s.tokens[table].From:s.tokens[end-1].To()])
	if err != nil {
		return nil, err
	}
	optimize, ok := like.(*ast.OptimizeTableStmt)
	if !ok {
		return nil, nil
	}
	stmt.OptimizeTableStmt = optimize
	return stmt, nil
}
