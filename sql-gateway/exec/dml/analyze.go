package dml

import (
	"slices"
	"time"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// AnalyzeSubject describes the columns and indexes of t for ANALYZE. It includes the virtual columns, among them the hidden ones of
// expression indexes. Their values are computed from the sampled rows.
func AnalyzeSubject(ctx *bind.Context, t *schema.Table) (*statistics.Subject, error) {
	if !t.HasVirtual() {
		return t.AnalyzeSubject(nil), nil
	}
	exprs, err := bind.TableExprs(t)
	if err != nil {
		return nil, err
	}
	of := &statistics.Computed{}
	var computed, inputs []int
	for off, c := range t.Columns {
		if !c.IsVirtual() {
			continue
		}
		for _, in := range exprs.Generated[off].Reads {
			if !t.Columns[in].IsVirtual() && !slices.Contains(inputs, in) {
				inputs = append(inputs, in)
			}
		}
		if !schema.IsLong(c.Type) {
			computed = append(computed, off)
			of.IDs, of.Types = append(of.IDs, c.ID), append(of.Types, c.Type)
		}
	}
	for _, in := range inputs {
		if schema.IsLong(t.Columns[in].Type) {
			of.Inputs++
		}
	}
	s := t.AnalyzeSubject(inputs)
	if of.Of, err = virtualValues(ctx, t, s, computed); err != nil {
		return nil, err
	}
	s.Computed = of
	return s, nil
}

// virtualValues returns a function that evaluates the columns in computed for sampled rows.
func virtualValues(
	ctx *bind.Context, t *schema.Table, s *statistics.Subject, computed []int,
) (func([][]datum.Datum) ([][]datum.Datum, error), error) {
	env := (&Env{Plan: ctx}).InZone(time.UTC)
	l, err := layoutOf(t, time.UTC)
	if err != nil {
		return nil, err
	}
	tg := &target{layout: l, env: env, table: t, work: noWorkspace}
	if tg.rules, err = newTableExprs(tg); err != nil {
		return nil, err
	}
	offsets := make([]int, len(s.Columns))
	for i, c := range s.Columns {
		offsets[i] = slices.IndexFunc(t.Columns, func(col *schema.Column) bool { return col.ID == c.ColumnId })
	}
	return func(sample [][]datum.Datum) ([][]datum.Datum, error) {
		rows, out := make([][]datum.Datum, len(sample)), make([][]datum.Datum, len(sample))
		for i, from := range sample {
			rows[i] = make([]datum.Datum, len(t.Columns))
			for k, at := range offsets {
				rows[i][at] = from[k]
			}
		}
		if err := tg.computeVirtual(rows...); err != nil {
			return nil, err
		}
		for i, r := range rows {
			for _, off := range computed {
				out[i] = append(out[i], r[off])
			}
		}
		return out, nil
	}, nil
}
