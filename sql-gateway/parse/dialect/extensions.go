package dialect

import (
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// level is a grammar. Each includes the previous one, to which its extensions rewrite their syntax.
type level int

const (
	native     level = iota // TiDB's parser
	clauses                 // clauses and expressions of MySQL and standard SQL
	analytical              // analytical SQL, whose words are not reserved
	hints                   // MySQL's names of optimizer hints
	statements              // whole statements
)

// extension is a piece of syntax that TiDB's parser lacks or misreads.
//
// It needs no code for error positions. Its edits map an error in the rewritten text back to the original, and a statement with its
// own grammar fails at the token of its cursor.
type extension struct {
	level level
	// trigger is the pattern of the first tokens; see syntax.Tokens.Match. In a trigger such as "f (", the parenthesis must be closed.
	trigger string
	// rewrite edits the syntax at token i, if that is its own.
	rewrite func(r *rewriter, i int)
	// parse replaces rewrite for statements. It starts after the trigger, and returns nil if the statement is not its own.
	parse func(s *source) ast.StmtNode
}

var (
	extensions []extension
	// byFirstWord has the indexes in extensions, by level and by the first word of the trigger.
	byFirstWord [statements + 1]map[string][]int
)

// extend adds rows to the table. A statement with its own grammar calls it from the file that has its node and its parse function.
func extend(rows ...extension) {
	for _, e := range rows {
		if byFirstWord[e.level] == nil {
			byFirstWord[e.level] = map[string][]int{}
		}
		for word := range strings.SplitSeq(strings.Fields(e.trigger)[0], "|") {
			byFirstWord[e.level][word] = append(byFirstWord[e.level][word], len(extensions))
		}
		extensions = append(extensions, e)
	}
}

// A rewrite includes those of its operands, which must therefore run first: deeper tokens precede others, and at the same depth the
// rows apply in this order.
func init() {
	extend(
		// Operands.
		clause(anyQuotedName, (*rewriter).requoteIdentifier),
		clause(anyIntroducer+"|n", (*rewriter).introducer),
		clause("json_value (", (*rewriter).jsonValue),
		clause("json_table (", (*rewriter).jsonTable),
		clause("interval (", (*rewriter).interval),
		clause("match", (*rewriter).match),
		clause("true|false", (*rewriter).booleanItem),
		clause("grouping sets (", (*rewriter).groupingSets),
		clause("rollup (", (*rewriter).rollup),
		clause("cast|convert (", (*rewriter).castTarget),
		// Operators.
		clause("escape", (*rewriter).likeEscape),
		clause("sounds like", (*rewriter).soundsLike),
		clause("at time zone", (*rewriter).atTimeZone),
		// Clauses.
		clause("nulls first|last", (*rewriter).nullsOrder),
		clause("full outer join", (*rewriter).fullJoin),
		clause("( select|with|values|table", (*rewriter).columnLists),
		clause("select", (*rewriter).dual),
		clause("for update|share", (*rewriter).enclosedLock),
		clause("lock in share mode", (*rewriter).enclosedLock),
		clause("into", (*rewriter).into),
		clause("as", (*rewriter).rowAlias),
		clause("with check option", (*rewriter).checkOption),
		clause("view if not exists", (*rewriter).conditionalView),
		clause("=|:= row ,|;|$", (*rewriter).rowFormat),
		clause("set|, persist|persist_only", (*rewriter).persist),
		clause("followers", (*rewriter).noFollowers),
		clause("with", (*rewriter).nestedWith),
		clause("charset", (*rewriter).fileCharset),
		clause("vector", (*rewriter).vectorIndex),
		tableClause("default", (*rewriter).defaultExpr),
		tableClause("default date|time|timestamp", (*rewriter).temporalDefault),
		tableClause("visible|invisible", (*rewriter).visibility),
		tableClause("ascii|unicode", (*rewriter).charsetShorthand),
		tableClause("uuid", (*rewriter).uuidType),
		tableClause(geometryTypes, (*rewriter).geometryType),
		tableClause("srid", (*rewriter).srid),
		tableClause("spatial", (*rewriter).spatialIndex),
		tableClause("unique", (*rewriter).conditionalUnique),
		tableClause("foreign key", (*rewriter).foreignKeyName),
		tableClause("table", (*rewriter).enclosedQuery),

		analyticalClause("(", (*rewriter).call),
		analyticalClause("group by all", (*rewriter).groupByAll),
		analyticalClause("generate_series (", (*rewriter).generateSeries),
		analyticalClause(fileFunctions+" (", (*rewriter).fileTable),
		analyticalClause("qualify", (*rewriter).qualify),

		synonym("begin work $", "BEGIN"),
		synonym("commit work", "COMMIT"),
		synonym("rollback work", "ROLLBACK"),
		synonym("set local transaction", "SET SESSION TRANSACTION"),
		synonym("show storage engines $", "SHOW ENGINES"),
		synonym("explain extended|partitions", "EXPLAIN"),
		synonym("explain format = tree", "EXPLAIN FORMAT = 'tree'"),
		synonym("explain analyze format = tree", "EXPLAIN ANALYZE FORMAT = 'tree'"),
		synonym("rename tables", "RENAME TABLE"),
		synonym("analyze tables", "ANALYZE TABLE"),
		synonym("analyze local|no_write_to_binlog tables", "ANALYZE LOCAL TABLE"),
		synonym("optimize tables", "OPTIMIZE TABLE"),
		synonym("optimize local|no_write_to_binlog tables", "OPTIMIZE LOCAL TABLE"),
		// The mysql client sends this query to detect whether $$ is a column name, and expects this error.
		rejected("select $$ $", sqlerr.New(mysql.ErrBadField, "$$", "field list")),
	)
}

func clause(trigger string, rewrite func(*rewriter, int)) extension {
	return extension{level: clauses, trigger: trigger, rewrite: rewrite}
}

// tableClause is a clause of CREATE TABLE and ALTER TABLE.
func tableClause(trigger string, rewrite func(*rewriter, int)) extension {
	return clause(trigger, func(r *rewriter, i int) {
		if r.Match(0, "create|alter") && (r.Word(1) == "table" || r.Word(2) == "table") {
			rewrite(r, i)
		}
	})
}

func analyticalClause(trigger string, rewrite func(*rewriter, int)) extension {
	return extension{level: analytical, trigger: trigger, rewrite: rewrite}
}

func statement(trigger string, parse func(*source) ast.StmtNode) extension {
	return extension{level: statements, trigger: trigger, parse: parse}
}

// synonym is a statement that the parser knows with other first words.
func synonym(trigger, words string) extension {
	return statement(trigger, func(s *source) ast.StmtNode { return parseAs[ast.StmtNode](s, words) })
}

// rejected is a statement that fails with a specific error.
func rejected(trigger string, err error) extension {
	return statement(trigger, func(s *source) ast.StmtNode { s.Fail(err); return nil })
}

// misread reports whether text may contain syntax that the parser accepts but interprets differently from MySQL. Such a text must
// be rewritten before it is parsed. The cases are:
//
//   - INTERVAL (expression) unit, which the parser reads as the function INTERVAL with an alias.
//   - Adjacent strings after an introducer, where it reads the second string as an alias.
//   - A backslash in a double-quoted identifier under ANSI_QUOTES, which it reads as an escape.
//   - TRUE or FALSE in a BY list, which it reads as a position.
//   - WITH ... (WITH ...), where it drops the inner clause.
//   - DEFAULT (expression) in a table definition, where it drops the parentheses.
//   - FOREIGN KEY name, which it reads as the name of the constraint.
func misread(text string, mode mysql.SQLMode) bool {
	s := syntax.New(text, mode)
	var previous syntax.Token
	introduced := false                 // the previous token is a string that follows an introducer
	afterBy, afterQuery := false, false // afterQuery: the last tokens were ") ("
	defines := false                    // there was the word TABLE
	afterForeignKey := false
	for t := s.Next(); t.Kind != syntax.End; t = s.Next() {
		switch {
		case t.Is("table"):
			defines = true
		case defines && (t.Is("(") && previous.Is("default") || afterForeignKey && !t.Is("(")):
			return true
		case t.Is("with") && afterQuery:
			return true
		case t.Is("by"):
			afterBy = true
		case afterBy && (previous.Is("by") || previous.Is(",")) && (t.Is("true") || t.Is("false")):
			return true
		case t.Kind == syntax.String && introduced, t.Is("(") && previous.Is("interval"), needsBackQuotes(t):
			return true
		}
		introduced, afterQuery = isIntroducer(previous, t), t.Is("(") && previous.Is(")")
		afterForeignKey = t.Is("key") && previous.Is("foreign")
		previous = t
	}
	return false
}
