package dml

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/exec/dml/dmltest"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// countedIDs counts the calls that may need a request to the owner of a counter.
type countedIDs struct {
	IDs
	calls int
}

func (c *countedIDs) NextAutoInc(ctx context.Context, t *schema.Table, n uint64) (uint64, error) {
	c.calls++
	return c.IDs.NextAutoInc(ctx, t, n)
}

func (c *countedIDs) BumpAutoInc(ctx context.Context, t *schema.Table, v uint64) error {
	c.calls++
	return c.IDs.BumpAutoInc(ctx, t, v)
}

func TestCounterIsNotAskedForEachRow(t *testing.T) {
	w := newFixture(t)
	w.Create("create table t (id int primary key auto_increment)")
	var mixed, given []string
	for i := range 100 {
		mixed, given = append(mixed, fmt.Sprintf("(null), (%d)", 2*i+2)), append(given, fmt.Sprintf("(%d)", i+1001))
	}
	for _, c := range []struct {
		statement   string
		calls, next int
	}{
		{"insert into t values " + strings.Join(mixed, ","), 14, 201},
		{"update t set id = id + 1000", 1, 1201},
		{"insert into t values " + strings.Join(given, ",") + " on duplicate key update id = id + 1000", 1, 2101},
	} {
		ids := &countedIDs{IDs: w}
		require.Contains(t, w.run(func(ctx context.Context, env *Env) (*Result, error) {
			env.IDs = ids
			return w.change(ctx, env, dmltest.Parse(t, c.statement))
		}), "affected 200")
		require.LessOrEqual(t, ids.calls, c.calls, c.statement)
		next, err := w.NextAutoInc(t.Context(), nil, 0)
		require.NoError(t, err)
		require.EqualValues(t, c.next, next, c.statement)
	}
}

// staleIDs generates values from 1 on, whatever rows there are.
type staleIDs struct{ IDs }

func (staleIDs) NextAutoInc(context.Context, *schema.Table, uint64) (uint64, error) { return 1, nil }

func TestGeneratedValueInUseIsAnError(t *testing.T) {
	w := newFixture(t)
	w.Create("create table t (id int primary key auto_increment, v int)")
	w.exec([]string{"insert into t values (1, 1)"}, false)
	for _, statement := range []string{
		"insert ignore into t (v) values (2)", "replace into t (v) values (2)",
		"insert into t (v) values (2) on duplicate key update v = 3",
	} {
		require.Contains(t, w.run(func(ctx context.Context, env *Env) (*Result, error) {
			env.IDs = staleIDs{w}
			return w.change(ctx, env, dmltest.Parse(t, statement))
		}), "error: Duplicate entry '1'", statement)
	}
}
