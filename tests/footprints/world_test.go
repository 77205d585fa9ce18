package footprints

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
)

// step is the distance between the values of unique keys, so that each gap has room for a row.
const step = 10

// table has integer columns only. Its last column has no index, and has the values 0 to 3.
type table struct {
	name    string
	columns []string
	indexes []index // the first is the primary key
	rows    [][]int // in the order of the primary key
	first   int     // the number of its first row among those of the world
}

type index struct {
	name    string
	columns []int
	unique  bool
}

// world is the tables that the statements of one seed use.
type world struct {
	owner, job, part *table
}

func (w *world) tables() []*table { return []*table{w.owner, w.job, w.part} }

// newWorld returns a job queue. Depending on the seed, its tables are smaller or larger than those that the planner reads whole.
func newWorld(seed uint64, r *rand.Rand) *world {
	sizes := [][2]int{{100, 300}, {12, 30}, {20, 400}, {200, 60}}[(seed-1)%4]
	owners, jobs := sizes[0], sizes[1]
	w := &world{
		owner: &table{name: "owner", columns: []string{"id", "code", "team", "v"}, indexes: []index{
			{"PRIMARY", []int{0}, true}, {"code", []int{1}, true}, {"team", []int{2}, false},
		}},
		job: &table{name: "job", columns: []string{"id", "owner", "parent", "state", "due", "v"}, indexes: []index{
			{"PRIMARY", []int{0}, true}, {"owner", []int{1}, false}, {"parent", []int{2}, false}, {"state", []int{3, 4}, false},
		}},
		part: &table{name: "part", columns: []string{"job", "n", "worker", "v"}, indexes: []index{
			{"PRIMARY", []int{0, 1}, true}, {"worker", []int{2}, false},
		}},
	}
	anyOf := func(n int) int { return step * (1 + r.IntN(n)) }
	for i, code := range r.Perm(owners) {
		w.owner.rows = append(w.owner.rows, []int{step * (i + 1), step * (code + 1), anyOf(owners / 3), r.IntN(4)})
	}
	for i, due := range r.Perm(jobs) {
		id, state := step*(i+1), step*min(1+r.IntN(10), 4) // most jobs are done
		w.job.rows = append(w.job.rows, []int{id, anyOf(owners), anyOf(jobs / 2), state, step * (due + 1), r.IntN(4)})
		for n := range r.IntN(3) {
			w.part.rows = append(w.part.rows, []int{id, step * (n + 1), anyOf(jobs / 4), r.IntN(4)})
		}
	}
	w.job.first = len(w.owner.rows)
	w.part.first = w.job.first + len(w.job.rows)
	return w
}

// statements returns those that create the world in the current database. The table sink receives the results of queries.
func (w *world) statements() []string {
	list := []string{"CREATE TABLE sink (v INT)"}
	for _, t := range w.tables() {
		var parts, rows []string
		for _, c := range t.columns {
			parts = append(parts, c+" INT NOT NULL")
		}
		for i, ix := range t.indexes {
			kind := "KEY " + ix.name
			if i == 0 {
				kind = "PRIMARY KEY"
			} else if ix.unique {
				kind = "UNIQUE " + kind
			}
			parts = append(parts, fmt.Sprintf("%s (%s)", kind, t.names(ix.columns)))
		}
		for _, row := range t.rows {
			rows = append(rows, "("+joinInts(row)+")")
		}
		list = append(list, fmt.Sprintf("CREATE TABLE %s (%s)", t.name, strings.Join(parts, ", ")),
			fmt.Sprintf("INSERT INTO %s VALUES %s", t.name, strings.Join(rows, ", ")))
	}
	return list
}

func (t *table) names(columns []int) string { return strings.Join(pick(t.columns, columns), ", ") }

// entry returns the key of a row in an index. That of a secondary index ends with the primary key.
func (t *table) entry(ix index, row []int) []int {
	if ix.name == t.indexes[0].name {
		return pick(row, ix.columns)
	}
	return pick(row, slices.Concat(ix.columns, t.indexes[0].columns))
}

func pick[T any](all []T, offsets []int) (picked []T) {
	for _, at := range offsets {
		picked = append(picked, all[at])
	}
	return picked
}

func joinInts(values []int) string {
	texts := make([]string, len(values))
	for i, v := range values {
		texts[i] = strconv.Itoa(v)
	}
	return strings.Join(texts, ", ")
}
