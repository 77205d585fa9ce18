package runner

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/scree-db/scree/internal/bench/answer"
)

// tied reports whether two answers differ only among rows that the query does not order. Their sort keys must be equal, and without
// a LIMIT their rows too. With one, each of the server's rows must be among those that the LIMIT chooses from. The engines must
// agree when ties are broken in either direction, and the direction must matter.
func (r *Runner) tied(ctx context.Context, p pair) (bool, error) {
	columns, keys := len(p.got.Columns), p.ours.sortColumns(p.got.Columns)
	_, limited := p.ours.beforeLimit()
	if columns != len(p.want.Columns) || !r.equal(p.got.Project(keys), p.want.Project(keys), true) ||
		!limited && !r.equal(p.got, p.want, false) {
		return false, nil
	}
	var answers []*answer.Result
	for _, direction := range []string{"ASC", "DESC"} {
		got, _, err := r.server.query(ctx, p.ours.breakTies(columns, direction))
		if err != nil {
			return false, err
		}
		want, err := r.duck.query(ctx, p.theirs.breakTies(columns, direction))
		if err != nil || !r.equal(got, want, true) {
			return false, err
		}
		answers = append(answers, want)
	}
	if r.equal(answers[0], answers[1], p.ours.ordered()) {
		return false, nil
	}
	if !limited {
		return true, nil
	}
	return r.areCandidates(ctx, p)
}

// areCandidates reports whether DuckDB's answer without the LIMIT has each of the server's rows. That answer may be large, so
// DuckDB joins it with those rows on their text and small integers. The other columns are compared here.
func (r *Runner) areCandidates(ctx context.Context, p pair) (bool, error) {
	names, conditions, values := []string{}, []string{"true"}, make([]string, len(p.got.Rows))
	var compared, theirs []int // columns of the server's rows, and of the join's
	for c := range p.got.Columns {
		names = append(names, fmt.Sprint("c", c))
		as := r.joinType(p, c)
		if as != "VARCHAR" {
			compared, theirs = append(compared, c), append(theirs, c+1)
		}
		if as != "" {
			conditions = append(conditions, fmt.Sprintf("CAST(t.c%d AS %s) IS NOT DISTINCT FROM CAST(v.c%[1]d AS %[2]s)", c, as))
		}
		for i, row := range p.got.Rows {
			if as != "" && row[c].Valid {
				values[i] += ", " + literal(row[c].String)
			} else {
				values[i] += ", NULL"
			}
		}
	}
	for i := range values {
		values[i] = fmt.Sprintf("(%d%s)", i, values[i])
	}
	tokens, _ := p.theirs.beforeLimit()
	joined, err := r.duck.query(ctx, fmt.Sprintf("SELECT DISTINCT v.i, t.* FROM (%s) t(%s) JOIN (VALUES %s) v(i, %[2]s) ON %[4]s",
		p.theirs.text[tokens.At(0).From:end(tokens.At(len(tokens)-1))], strings.Join(names, ", "), strings.Join(values, ", "),
		strings.Join(conditions, " AND ")))
	if err != nil {
		return false, err
	}
	got, want, found := p.got.Project(compared), joined.Project(theirs), make([]bool, len(p.got.Rows))
	for j, row := range joined.Rows {
		i, err := strconv.Atoi(row[0].String)
		if err != nil || i < 0 || i >= len(found) {
			return false, fmt.Errorf("DuckDB returned the unknown row number %q", row[0].String)
		}
		found[i] = found[i] || r.equal(rowOf(got, i), rowOf(want, j), true)
	}
	return !slices.Contains(found, false), nil
}

func rowOf(r *answer.Result, i int) *answer.Result {
	return &answer.Result{Columns: r.Columns, Rows: r.Rows[i : i+1]}
}

// joinType returns the type in which DuckDB can test a column for equality with the server's values, or "" if there is none.
func (r *Runner) joinType(p pair, c int) string {
	const exactDigits = 15 // of a DOUBLE
	all := func(holds func(string) bool) bool {
		return !slices.ContainsFunc(p.got.Rows, func(row answer.Row) bool { return !holds(row[c].String) })
	}
	switch kind := p.got.Columns[c].Kind; {
	case kind != p.want.Columns[c].Kind:
	case kind == answer.Text && all(func(v string) bool { return utf8.ValidString(v) && !strings.Contains(v, "\x00") }):
		return "VARCHAR"
	case kind == answer.Exact && r.Set.Tolerance == 0 &&
		all(func(v string) bool { return len(v) <= exactDigits && !strings.Contains(v, ".") }):
		return "DOUBLE"
	}
	return ""
}
