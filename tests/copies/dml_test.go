package copies

import (
	"fmt"
	"slices"
	"strings"
)

func writableColumns(t *table) []*column {
	return slices.DeleteFunc(slices.Clone(t.columns), func(c *column) bool { return c.generated })
}

func (w *workload) writable(t *table) *column { return pick(w.random, writableColumns(t)...) }

func names(columns []*column) string {
	list := make([]string, len(columns))
	for i, c := range columns {
		list[i] = c.name
	}
	return strings.Join(list, ", ")
}

func (w *workload) valueFor(c *column) string {
	switch {
	case c.nullable && w.oneIn(6):
		return "NULL"
	case c.optional && w.oneIn(8):
		return "DEFAULT"
	}
	c.used = append(c.used, c.value())
	return c.used[len(c.used)-1]
}

// changeRows runs one DML statement.
func (w *workload) changeRows(t *table) {
	switch w.IntN(7) {
	case 0, 1, 2:
		w.insert(t)
	case 3:
		w.try("DELETE FROM " + t.name + w.someRows(t))
	default:
		w.try("UPDATE " + pick(w.random, "", "IGNORE ") + t.name + " SET " + w.assignments(t) + w.someRows(t))
	}
}

func (w *workload) insert(t *table) {
	verb, columns := pick(w.random, "INSERT", "INSERT", "INSERT IGNORE", "INSERT IGNORE", "REPLACE"), writableColumns(t)
	columns = slices.DeleteFunc(columns, func(c *column) bool {
		return c.optional && w.oneIn(6) || c.family != documents && w.oneIn(40)
	})
	rows := make([]string, pick(w.random, 1, 1, 2, 3, 5, 20))
	for i := range rows {
		values := make([]string, len(columns))
		for j, c := range columns {
			values[j] = w.valueFor(c)
		}
		if rows[i] = "(" + strings.Join(values, ", ") + ")"; i > 0 && w.oneIn(8) {
			rows[i] = rows[i-1]
		}
	}
	statement := verb + " INTO " + t.name + " (" + names(columns) + ") VALUES " + strings.Join(rows, ", ")
	if verb == "INSERT" && w.oneIn(2) {
		statement += " ON DUPLICATE KEY UPDATE " + w.assignments(t)
	}
	w.try(statement)
}

func (w *workload) assignments(t *table) string {
	list := make([]string, 1+w.IntN(2))
	for i := range list {
		c := w.writable(t)
		if list[i] = c.name + " = " + w.valueFor(c); c.family == documents && w.oneIn(3) {
			list[i] = c.name + " = JSON_SET(" + c.name + ", '$.u', " + w.integer(32, false) + ")"
		}
	}
	return strings.Join(list, ", ")
}

// someRows returns the clauses that select rows for UPDATE or DELETE.
func (w *workload) someRows(t *table) string {
	c := w.writable(t)
	switch {
	case c.family == documents:
		return " LIMIT 2"
	case len(c.used) > 0 && w.oneIn(3):
		return " WHERE " + c.name + " <=> " + pick(w.random, c.used...)
	}
	return fmt.Sprintf(" ORDER BY %s%s LIMIT %d", c.name, pick(w.random, "", " DESC"), pick(w.random, 1, 1, 2, 5))
}

func (w *workload) transaction() {
	w.must("BEGIN")
	for range 2 + w.IntN(4) {
		if t := pick(w.random, w.tables...); w.oneIn(6) {
			w.must("SAVEPOINT s")
			w.changeRows(t)
			w.must("ROLLBACK TO s")
		} else {
			w.changeRows(t)
		}
	}
	w.must(pick(w.random, "COMMIT", "COMMIT", "COMMIT", "COMMIT", "ROLLBACK"))
}
