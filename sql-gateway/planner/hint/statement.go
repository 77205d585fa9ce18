// Package hint interprets optimizer hints: the /*+ ... */ comment after SELECT, INSERT, UPDATE, DELETE or REPLACE.
//
// Before parsing, package dialect renames MySQL's hints to the TiDB names that the parser accepts. [OfStatement] runs after
// parsing, and extracts the hints that apply to the whole statement: limits, session variables, replica reads and the resource
// group. Hints about indexes and joins apply to one query block; package bind resolves them into logical.Hints and
// logical.IndexHints.
//
// A hint is advisory. One that cannot be followed causes a warning, never an error.
package hint

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/value"
)

// CodeInapplicable is the code of a warning about a hint that has no effect, as in TiDB.
const CodeInapplicable = 1815

// Statement holds the hints that apply to a whole statement.
type Statement struct {
	// MaxExecutionTime limits a SELECT; 0 means no limit. It is valid if HasMaxExecutionTime is set.
	MaxExecutionTime    time.Duration
	HasMaxExecutionTime bool
	// MemoryQuota is in bytes; 0 means no limit. It is valid if HasMemoryQuota is set.
	MemoryQuota    int64
	HasMemoryQuota bool
	// ReadReplica allows follower reads, which obtain a read index from the leader (READ_CONSISTENT_REPLICA).
	ReadReplica bool
	// ResourceGroup is the group in which the statement runs. If empty, the session's group applies.
	ResourceGroup string
	// SetVars override session variables for the duration of the statement. They are in text order, without duplicates.
	SetVars []SetVar
	// Warnings report the hints that are ignored.
	Warnings []*value.Error
}

// SetVar is SET_VAR(name = value).
type SetVar struct{ Name, Value string }

// Variables returns SetVars, followed by the session variable settings that implement the time, memory and replica hints.
func (s Statement) Variables() []SetVar {
	vars := slices.Clone(s.SetVars)
	if s.HasMaxExecutionTime {
		vars = append(vars, SetVar{"max_execution_time", strconv.FormatInt(s.MaxExecutionTime.Milliseconds(), 10)})
	}
	if s.HasMemoryQuota {
		vars = append(vars, SetVar{"tidb_mem_quota_query", strconv.FormatInt(s.MemoryQuota, 10)})
	}
	if s.ReadReplica {
		vars = append(vars, SetVar{"tidb_replica_read", "follower"})
	}
	return vars
}

// OfStatement returns the hints of stmt. For EXPLAIN, it returns those of the explained statement.
func OfStatement(stmt ast.StmtNode) Statement {
	var s Statement
	list := hintsOf(stmt)
	if len(list) == 0 {
		return s
	}
	counts := map[string]int{}
	for _, h := range list {
		if counts[h.HintName.L]++; counts[h.HintName.L] > 1 && s.lastOneWins(h) {
			s.warn("%s() is defined more than once, only the last definition takes effect", h.HintName.String())
		}
		s.add(h)
	}
	return s
}

// hintsOf returns the hints that follow the first keyword of a statement.
func hintsOf(stmt ast.Node) []*ast.TableOptimizerHint {
	switch n := stmt.(type) {
	case *ast.SelectStmt:
		return n.TableHints
	case *ast.SetOprStmt:
		if len(n.SelectList.Selects) > 0 {
			return hintsOf(n.SelectList.Selects[0])
		}
	case *ast.SetOprSelectList:
		if len(n.Selects) > 0 {
			return hintsOf(n.Selects[0])
		}
	case *ast.InsertStmt:
		return n.TableHints
	case *ast.UpdateStmt:
		return n.TableHints
	case *ast.DeleteStmt:
		return n.TableHints
	case *ast.ExplainStmt:
		return hintsOf(n.Stmt)
	}
	return nil
}

func (s *Statement) warn(format string, args ...any) {
	s.Warnings = append(s.Warnings, &value.Error{Code: CodeInapplicable, Message: fmt.Sprintf(format, args...)})
}

// lastOneWins reports whether h is a hint of which only the last occurrence takes effect.
func (s *Statement) lastOneWins(h *ast.TableOptimizerHint) bool {
	return slices.Contains([]string{"max_execution_time", "memory_quota", "read_consistent_replica", "resource_group"}, h.HintName.L)
}

func (s *Statement) add(h *ast.TableOptimizerHint) {
	switch data := h.HintData.(type) {
	case uint64:
		if h.HintName.L == "max_execution_time" {
			s.MaxExecutionTime, s.HasMaxExecutionTime = time.Duration(min(data, maxMillis))*time.Millisecond, true
		}
	case int64:
		if h.HintName.L == "memory_quota" {
			s.MemoryQuota, s.HasMemoryQuota = data, true
		}
	case ast.HintSetVar:
		s.setVar(data)
	case string:
		if h.HintName.L == "resource_group" {
			s.ResourceGroup = data
		}
	default:
		if h.HintName.L == "read_consistent_replica" {
			s.ReadReplica = true
		}
	}
}

// maxMillis is MySQL's maximum max_execution_time. It keeps the duration from overflowing.
const maxMillis = 1<<32 - 1

// setVar adds a SET_VAR hint. As in MySQL, the first value for a variable wins, and later ones cause a warning.
func (s *Statement) setVar(v ast.HintSetVar) {
	name := strings.ToLower(v.VarName)
	if slices.ContainsFunc(s.SetVars, func(have SetVar) bool { return have.Name == name }) {
		s.Warnings = append(s.Warnings, &value.Error{Code: codeConflicting,
			Message: fmt.Sprintf("Hint SET_VAR(%s=%s) is ignored as conflicting/duplicated.", v.VarName, v.Value)})
		return
	}
	s.SetVars = append(s.SetVars, SetVar{name, v.Value})
}

// codeConflicting is MySQL's ER_WARN_CONFLICTING_HINT.
const codeConflicting = 3126
