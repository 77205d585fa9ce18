package schema

import (
	"context"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// Alteration is an ALTER TABLE in progress. It holds a draft of the table: a mutable clone that is not yet published. Added lists
// the indexes to backfill before the draft may be published. Removed lists the indexes whose entries are garbage afterwards.
type Alteration struct {
	tableBuilder
	Added   []*Index
	Removed []*Index
	Rename  *ast.TableName
	partitionChanges
	specs []*ast.AlterTableSpec

	applied     map[*ast.AlterTableSpec]bool
	columnKeys  []columnKey
	definitions map[int64]*ast.ColumnDef // of the columns that the statement adds or redefines, by ID
	moves       []columnMove
	renamed     map[*string]bool // the names of the indexes that the statement has renamed
	orphans     []*Index         // indexes all of whose columns the statement has replaced
}

// Alter derives a draft from old and the clauses of an ALTER TABLE. As in MySQL, the clauses take effect together. Those that drop
// or change something name it as old does. AFTER and all new definitions use the new names. Only the result has to be valid.
//
// A name that old lacks, or that an earlier clause has dropped or renamed, refers to whatever the earlier clauses have given it to.
// MySQL rejects such statements, as in ADD c, MODIFY c. MariaDB accepts some of them, and earlier releases all.
func Alter(ctx context.Context, old *Table, specs []*ast.AlterTableSpec, typeOf TypeExpr) (*Alteration, error) {
	a := &Alteration{
		tableBuilder: tableBuilder{Table: old.Clone(), old: old, typeOf: typeOf, session: sessionOf(ctx)}, specs: specs,
		applied: make(map[*ast.AlterTableSpec]bool), definitions: make(map[int64]*ast.ColumnDef), renamed: make(map[*string]bool),
	}
	if a.Table.MigrationError = ""; !old.DependsOnRules() {
		a.Table.takeRules(ctx)
	}
	a.supersedes = rulesOf(ctx) < CurrentRules || old.HasSupersededCollation()
	a.restoreKeys()
	followsRenames := ctx.Value(followsRenamesKey{}) != nil
	for _, step := range []func() error{
		a.setDefaultCharset,
		a.clausesOf(dropKeys),
		a.clausesOf(alterKeys),
		a.clausesOf(dropColumns),
		a.clausesOf(defineColumns),
		a.arrangeColumns,
		a.inheritKeys,
		func() error { return a.inheritExprs(followsRenames) },
		a.addColumnKeys,
		a.clausesOf(alterNewKeys),
		a.clausesOf(alterWhole),
		a.clausesOf(addKeys),
		a.checkIndexNames,
		a.fillOrigDefaults,
		func() error { return a.checkPartitionColumnChanges(old, followsRenames) },
	} {
		if err := step(); err != nil {
			return nil, err
		}
	}
	if a.Table.isPartitionedByYear() && !old.isPartitionedByYear() {
		if err := a.Table.checkYearBounds(a.Table.Partitioning.Partitions); err != nil {
			return nil, err
		}
	}
	return a, a.finish()
}

// phase is a group of clauses that Alter applies together, in the order of the statement. Until inheritKeys, the key parts of the
// draft have the column offsets of the old table.
type phase int

const (
	dropKeys      phase = iota // indexes and constraints
	alterKeys                  // indexes and constraints that exist by then
	dropColumns                // before other columns take their names
	defineColumns              // ADD, CHANGE, MODIFY, RENAME and ALTER COLUMN
	alterNewKeys               // those that column definitions have added
	alterWhole                 // options, CONVERT TO and partitions, which need the final columns
	addKeys
)

// clausesOf returns the step that applies the clauses of a phase.
func (a *Alteration) clausesOf(p phase) func() error {
	return func() error {
		for _, spec := range a.specs {
			if a.applied[spec] || !a.isDue(spec, p) {
				continue
			}
			a.applied[spec] = true
			if err := a.apply(spec); err != nil {
				return err
			}
		}
		return nil
	}
}

// isDue reports whether a clause can be applied in a phase.
func (a *Alteration) isDue(s *ast.AlterTableSpec, p phase) bool {
	switch s.Tp {
	case ast.AlterTableDropForeignKey, ast.AlterTableDropPrimaryKey, ast.AlterTableDropIndex, ast.AlterTableDropCheck:
		return p == dropKeys
	case ast.AlterTableRenameIndex:
		return p == alterKeys && a.Table.hasIndexNamed(s.FromKey.O) || p == alterNewKeys
	case ast.AlterTableIndexInvisible:
		return p == alterKeys && a.Table.hasIndexNamed(s.IndexName.O) || p == alterNewKeys
	case ast.AlterTableAlterCheck:
		return p == alterKeys && a.Table.checkIndex(s.Constraint.Name) >= 0 || p == alterNewKeys
	case ast.AlterTableDropColumn:
		return p == dropColumns
	case ast.AlterTableAddColumns, ast.AlterTableModifyColumn, ast.AlterTableChangeColumn, ast.AlterTableRenameColumn,
		ast.AlterTableAlterColumn:
		return p == defineColumns
	case ast.AlterTableAddConstraint:
		return p == addKeys
	default:
		return p == alterWhole
	}
}

// Renames reports whether the statement changes the table's name or database.
func (a *Alteration) Renames(old *Table) bool {
	return a.Rename != nil && (a.Rename.Name.O != old.Name || !strings.EqualFold(a.Rename.Schema.O, old.DB))
}

// apply applies one clause to the draft.
func (a *Alteration) apply(spec *ast.AlterTableSpec) error {
	if ok, err := a.alterPartitions(spec); ok {
		return err
	}
	switch spec.Tp {
	case ast.AlterTableAddColumns:
		return a.addColumns(spec)
	case ast.AlterTableDropColumn:
		return a.dropColumn(spec)
	case ast.AlterTableModifyColumn:
		return a.modify(spec.NewColumns[0].Name.Name.L, spec)
	case ast.AlterTableChangeColumn:
		return a.modify(spec.OldColumnName.Name.L, spec)
	case ast.AlterTableRenameColumn:
		return a.renameColumn(spec.OldColumnName.Name.O, spec.NewColumnName.Name.O)
	case ast.AlterTableAlterColumn:
		return a.alterInPlace(spec.NewColumns[0])
	case ast.AlterTableRenameTable:
		a.Rename = spec.NewTable
		return nil
	case ast.AlterTableOption:
		return a.tableOptions(spec)
	case ast.AlterTableRemoveTTL:
		a.Table.TTL = nil
		return nil
	default:
		return a.applyIndex(spec)
	}
}

// IsIdle reports whether Alter ignores the clause: LOCK, ALGORITHM, ENABLE KEYS or DISABLE KEYS.
func IsIdle(spec *ast.AlterTableSpec) bool {
	switch spec.Tp {
	case ast.AlterTableLock, ast.AlterTableAlgorithm, ast.AlterTableEnableKeys, ast.AlterTableDisableKeys:
		return true
	}
	return false
}

// applyIndex applies the clauses on indexes and constraints, and any others that apply does not handle.
func (a *Alteration) applyIndex(spec *ast.AlterTableSpec) error {
	if IsIdle(spec) {
		return nil
	}
	switch spec.Tp {
	case ast.AlterTableAddConstraint:
		return a.addKey(spec.Constraint)
	case ast.AlterTableDropIndex:
		return a.dropIndex(spec.Name, spec.IfExists)
	case ast.AlterTableDropPrimaryKey:
		return a.dropIndex(primaryKeyName, false)
	case ast.AlterTableRenameIndex:
		return a.renameIndex(spec.FromKey.O, spec.ToKey.O)
	case ast.AlterTableIndexInvisible:
		return a.setIndexVisible(spec.IndexName.O, spec.Visibility != ast.IndexVisibilityInvisible)
	case ast.AlterTableDropCheck:
		return a.dropConstraint(spec.Constraint.Name)
	case ast.AlterTableAlterCheck:
		return a.enforceCheck(spec.Constraint.Name, spec.Constraint.Enforced)
	case ast.AlterTableDropForeignKey:
		return a.dropForeignKey(spec.Name)
	case ast.AlterTableForce, ast.AlterTableWithValidation, ast.AlterTableWithoutValidation:
		return nil // accepted, with no effect
	case ast.AlterTableOrderByColumns:
		a.Warnings = append(a.Warnings, Warning{
			Note: true, Code: CodeNoEffect, Message: "ORDER BY has no effect: rows are stored in the order of their keys",
		})
		return nil
	default:
		return NotSupported("this clause of ALTER TABLE")
	}
}

func (a *Alteration) tableOptions(spec *ast.AlterTableSpec) error {
	if ConvertsCharset(spec) {
		return a.convertCharset(spec)
	}
	return a.options(slices.DeleteFunc(slices.Clone(spec.Options), isCharsetOption)) // see setDefaultCharset
}
