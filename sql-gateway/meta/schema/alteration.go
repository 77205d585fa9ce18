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
}

// Alter applies the clauses of an ALTER TABLE to a draft of old.
func Alter(ctx context.Context, old *Table, specs []*ast.AlterTableSpec, typeOf TypeExpr) (*Alteration, error) {
	a := &Alteration{tableBuilder: tableBuilder{Table: old.Clone(), old: old, typeOf: typeOf, session: sessionOf(ctx)}, specs: specs}
	a.restoreKeys()
	if err := a.setDefaultCharset(); err != nil {
		return nil, err
	}
	for _, spec := range inExecutionOrder(specs) {
		if err := a.apply(spec); err != nil {
			return nil, err
		}
	}
	if err := a.fillOrigDefaults(); err != nil {
		return nil, err
	}
	followsRenames := ctx.Value(followsRenamesKey{}) != nil
	if followsRenames {
		if err := a.followRenames(); err != nil {
			return nil, err
		}
	}
	if err := a.checkPartitionColumnChanges(old, followsRenames); err != nil {
		return nil, err
	}
	if a.Table.isPartitionedByYear() && !old.isPartitionedByYear() {
		if err := a.Table.checkYearBounds(a.Table.Partitioning.Partitions); err != nil {
			return nil, err
		}
	}
	return a, a.finish()
}

// inExecutionOrder sorts the clauses into the order in which they take effect. Drops come first, so that they refer to existing
// objects and free their names for reuse. CONVERT TO follows all column definitions, which it overrides. New constraints come last,
// so that they see the table's final columns.
func inExecutionOrder(specs []*ast.AlterTableSpec) []*ast.AlterTableSpec {
	rank := func(s *ast.AlterTableSpec) int {
		switch s.Tp {
		case ast.AlterTableDropForeignKey, ast.AlterTableDropPrimaryKey, ast.AlterTableDropIndex:
			return 0
		case ast.AlterTableDropColumn:
			return 1
		case ast.AlterTablePartition:
			return 3
		case ast.AlterTableAddConstraint:
			return 4
		default:
			if ConvertsCharset(s) {
				return 3
			}
			return 2
		}
	}
	return slices.SortedStableFunc(slices.Values(specs), func(x, y *ast.AlterTableSpec) int { return rank(x) - rank(y) })
}

// Renames reports whether the statement changes the table's name or database. db is the session's current database.
func (a *Alteration) Renames(old *Table, db string) bool {
	return a.Rename != nil && (a.Rename.Name.O != old.Name || !strings.EqualFold(DatabaseOf(a.Rename, db), old.DB))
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
