package dialect

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// TableStmt is a table maintenance statement: CHECK, CHECKSUM or REPAIR TABLE, or a partition maintenance statement that Upkeep has
// converted. It embeds the parser's OPTIMIZE TABLE, which has the same form.
type TableStmt struct {
	*ast.OptimizeTableStmt
	// Op is the operation in lower case, such as "check".
	Op string
	// Options are the keywords after the table names, such as QUICK, in lower case.
	Options []string
	// OfPartitions is set if the statement applies to partitions of a single table: those in Partitions, or all if that is empty.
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
	// ShowSlaveStatus is SHOW SLAVE STATUS, the older spelling of SHOW REPLICA STATUS.
	ShowSlaveStatus
	// ShowLogEvents is SHOW BINLOG EVENTS.
	ShowLogEvents
)

// statementForm associates the leading keywords of a statement with its parse function. If exact is set, the keywords must be the
// whole statement. parse returns nil or an error if the statement does not have this form.
type statementForm struct {
	words string
	exact bool
	parse func(s *source, parse Parser) (ast.StmtNode, error)
}

// source is the text of a statement and its tokens, without trailing semicolons.
type source struct {
	text   string
	tokens []syntax.Part
}

var statementForms = []statementForm{
	{"start transaction", false, parseStartTransaction},
	{"set local transaction", false, parseSetLocalTransaction},
	{"begin work", true, parseWithoutSecondWord},
	{"commit work", false, parseWithoutSecondWord},
	{"rollback work", false, parseWithoutSecondWord},
	{"show storage engines", true, synonymOf("SHOW ENGINES")},
	{"show engine innodb status", true, showOfType(ShowEngineStatus)},
	{"show binary logs", true, showOfType(ShowBinaryLogs)},
	{"show master logs", true, showOfType(ShowBinaryLogs)},
	{"show binlog events", false, parseShowBinlogEvents},
	{"purge binary logs", false, parsePurgeLogs},
	{"purge master logs", false, parsePurgeLogs},
	{"show replicas", true, showOfType(ShowReplicas)},
	{"show slave hosts", true, showOfType(ShowReplicas)},
	{"show warnings limit", false, showWithLimit(ast.ShowWarnings)},
	{"show errors limit", false, showWithLimit(ast.ShowErrors)},
	{"show create trigger", false, showCreateProgram(ShowCreateTrigger)},
	{"show create function", false, showCreateProgram(ShowCreateFunction)},
	{"show create event", false, showCreateProgram(ShowCreateEvent)},
	{"explain extended", false, parseWithoutSecondWord},
	{"explain partitions", false, parseWithoutSecondWord},
	{"explain format = tree", false, parseExplainTree},
	{"explain analyze format = tree", false, parseExplainTree},
	{"explain", false, parseDescribePattern},
	{"describe", false, parseDescribePattern},
	{"desc", false, parseDescribePattern},
	{"grant", false, parseAdminGrant},
	{"alter user", false, parseAlterDefaultRole},
	{"alter table", false, parseAnalyzeAllPartitions},
	{"alter view", false, parseAlterView},
	{"alter algorithm", false, parseAlterView},
	{"alter definer", false, parseAlterView},
	{"alter sql security", false, parseAlterView},
	{"call", false, parseCallOfKeyword},
	{"alter procedure", false, parseAlterRoutine},
	{"alter function", false, parseAlterRoutine},
	{"drop procedure", false, parseDropRoutine},
	{"drop function", false, parseDropRoutine},
	{"drop trigger", false, parseDropRoutine},
	{"drop event", false, parseDropRoutine},
	{"check table", false, parseTableMaintenance},
	{"check tables", false, parseTableMaintenance},
	{"checksum table", false, parseTableMaintenance},
	{"checksum tables", false, parseTableMaintenance},
	{"repair table", false, parseTableMaintenance},
	{"repair tables", false, parseTableMaintenance},
	{"repair local table", false, parseTableMaintenance},
	{"restore database", false, parseRestoreAs},
	{"restore schema", false, parseRestoreAs},
	{"restore table", false, parseRestoreAs},
	{"repair no_write_to_binlog table", false, parseTableMaintenance},
}

// Parser parses SQL text with the underlying parser.
type Parser func(text string) ([]ast.StmtNode, error)

// Statement parses a single statement that parse has rejected. It typically rewrites the text to a statement that the parser
// accepts, and adjusts the resulting AST. It returns nil if it does not recognize the statement either.
func Statement(text string, mode mysql.SQLMode, parse Parser) ast.StmtNode {
	scanner := syntax.New(text, mode)
	first := strings.ToLower(scanner.Next().Text)
	if !slices.ContainsFunc(statementForms, func(f statementForm) bool { return strings.HasPrefix(f.words, first) }) {
		return nil // without tokenizing the text, which may be large
	}
	s := &source{text, syntax.Parts(text, mode)}
	for len(s.tokens) > 0 && s.tokens[len(s.tokens)-1].Word == ";" {
		s.tokens = s.tokens[:len(s.tokens)-1]
	}
	for _, form := range statementForms {
		words := strings.Fields(form.words)
		if !s.hasPrefix(words) || form.exact && len(s.tokens) > len(words) {
			continue
		}
		stmt, err := form.parse(s, parse)
		if err == nil && stmt != nil {
			stmt.SetText(nil, text)
			return stmt
		}
	}
	return nil
}

// hasPrefix reports whether the statement starts with the given words.
func (s *source) hasPrefix(words []string) bool {
	return len(s.tokens) >= len(words) &&
		slices.EqualFunc(s.tokens[:len(words)], words, func(t syntax.Part, w string) bool { return t.Word == w })
}

// one parses a single statement. It returns nil if src has none or several.
func (p Parser) one(src string) (ast.StmtNode, error) {
	stmts, err := p(src)
	if err != nil || len(stmts) != 1 {
		return nil, err
	}
	return stmts[0], nil
}

// synonymOf returns a parse function for a statement that is a synonym of other.
func synonymOf(other string) func(*source, Parser) (ast.StmtNode, error) {
	return func(_ *source, parse Parser) (ast.StmtNode, error) { return parse.one(other) }
}

// showOfType returns a parse function for a SHOW statement without arguments that the parser does not have.
func showOfType(tp ast.ShowStmtType) func(*source, Parser) (ast.StmtNode, error) {
	return func(*source, Parser) (ast.StmtNode, error) { return &ast.ShowStmt{Tp: tp}, nil }
}

// showCreateProgram returns a parse function for SHOW CREATE of a stored program.
func showCreateProgram(tp ast.ShowStmtType) func(*source, Parser) (ast.StmtNode, error) {
	return func(s *source, _ Parser) (ast.StmtNode, error) {
		name, ok := s.programName(3)
		if !ok {
			return nil, nil
		}
		return &ast.ShowStmt{Tp: tp, Table: name}, nil
	}
}

// parseWithoutSecondWord parses a statement without its second word, which has no effect: WORK, or the obsolete EXTENDED or
// PARTITIONS of EXPLAIN.
func parseWithoutSecondWord(s *source, parse Parser) (ast.StmtNode, error) {
	return parse.one(s.text[:s.tokens[1].From] + s.text[s.tokens[1].To():])
}

// parseExplainTree parses EXPLAIN FORMAT = TREE. The parser accepts that format only in quotes.
func parseExplainTree(s *source, parse Parser) (ast.StmtNode, error) {
	i := slices.IndexFunc(s.tokens, func(tok syntax.Part) bool { return tok.Word == "tree" })
	return parse.one(s.text[:s.tokens[i].From] + "'tree'" + s.text[s.tokens[i].To():])
}

// parseDescribePattern parses DESCRIBE t 'pattern' as SHOW COLUMNS FROM t LIKE 'pattern'.
func parseDescribePattern(s *source, parse Parser) (ast.StmtNode, error) {
	last := len(s.tokens) - 1
	if last < 2 || s.tokens[last].Kind != syntax.String {
		return nil, nil
	}
	return parse.one("SHOW COLUMNS FROM " + s.text[s.tokens[1].From:s.tokens[last].From] +
		" LIKE " + s.text[s.tokens[last].From:s.tokens[last].To()])
}

// pluralTables rewrites TABLES to TABLE in the statements for which the parser lacks that synonym.
func (r *rewriter) pluralTables(i int) {
	follows := i == 1 || i == 2 && (r.at(1) == "local" || r.at(1) == "no_write_to_binlog")
	if follows && slices.Contains([]string{"rename", "analyze", "optimize"}, r.at(0)) {
		r.replace(r.tokens[i].From, r.tokens[i].To(), "TABLE")
	}
}

// tableOptions are the keywords that may follow the table names in a table maintenance statement.
var tableOptions = []string{"for", "upgrade", "quick", "fast", "medium", "extended", "changed", "use_frm"}

// parseTableMaintenance parses CHECK, CHECKSUM or REPAIR TABLE. It parses the table names as those of an OPTIMIZE TABLE.
func parseTableMaintenance(s *source, parse Parser) (ast.StmtNode, error) {
	table := slices.IndexFunc(s.tokens, func(tok syntax.Part) bool { return tok.Word == "table" || tok.Word == "tables" })
	end := len(s.tokens)
	stmt := &TableStmt{Op: s.tokens[0].Word}
	// A word that comes first, or after a comma or a dot, is a table name even if it is spelled like an option.
	for end > table+2 && slices.Contains(tableOptions, s.tokens[end-1].Word) &&
		s.tokens[end-2].Word != "," && s.tokens[end-2].Word != "." {
		end--
		stmt.Options = append(stmt.Options, s.tokens[end].Word)
	}
	slices.Reverse(stmt.Options)
	parsed, err := parse.one("OPTIMIZE " + s.text[s.tokens[table].From:s.tokens[end-1].To()])
	if err != nil {
		return nil, err
	}
	optimize, ok := parsed.(*ast.OptimizeTableStmt)
	if !ok {
		return nil, nil
	}
	stmt.OptimizeTableStmt = optimize
	return stmt, nil
}
