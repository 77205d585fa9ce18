package shell

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/sql-gateway/parse/effect"
)

// Outline lists what the statements of a dump do, so that the outcome of a run can be described wherever it ends.
type Outline struct {
	facts []fact // in the order of the dump, each once
	seen  map[fact]bool
	// incomplete is set if the dump lacks the last line that its program writes.
	incomplete bool
}

// fact is something that a dump does, first in the statement that has the given number, from 0.
type fact struct {
	kind      factKind
	name      string
	statement int
}

type factKind uint8

const (
	changesDatabase factKind = iota
	namesDatabase
	dropsDatabase
	dropsTable
	changesServer
	schedulesChange
	runsUnknown // the name is a line number
)

// systemDatabases are not worth reporting if a dump only reads them.
var systemDatabases = []string{"information_schema", "performance_schema", "mysql", "sys"}

func (o *Outline) add(statement, line int, r reach) {
	if o.seen == nil {
		o.seen = map[fact]bool{}
	}
	add := func(kind factKind, names ...string) {
		for _, name := range names {
			if key := (fact{kind: kind, name: strings.ToLower(name)}); !o.seen[key] {
				o.seen[key], o.facts = true, append(o.facts, fact{kind, name, statement})
			}
		}
	}
	add(changesDatabase, r.changed...)
	add(namesDatabase, r.named...)
	add(dropsDatabase, r.droppedDatabases...)
	add(schedulesChange, r.scheduled...)
	add(dropsTable, r.droppedTables...)
	if r.server {
		add(changesServer, "")
	}
	if r.unknown {
		add(runsUnknown, strconv.Itoa(line))
	}
}

// names returns the facts of a kind in the first n statements.
func (o *Outline) names(kind factKind, n int) (names []string) {
	for _, f := range o.facts {
		if f.kind == kind && f.statement < n {
			names = append(names, f.name)
		}
	}
	return names
}

// Where returns a phrase for the databases that the first n statements change, such as "in database shop".
func (o *Outline) Where(n int) string {
	changed := o.names(changesDatabase, n)
	switch {
	case slices.Contains(changed, effect.AllDatabases):
		return "in all databases"
	case len(changed) > 0:
		return "in " + listOf("database", changed, len(changed))
	case len(o.names(runsUnknown, n)) > 0:
		return "in unknown databases"
	}
	return "without a change to a database"
}

// listedMax bounds the tables or lines that a remark lists.
const listedMax = 20

// Remarks returns what else a user must know about the first n statements. failed means that the run has ended after them.
func (o *Outline) Remarks(n int, failed bool) (remarks []string) {
	remark := func(format, noun string, names []string, most int) {
		if len(names) > 0 {
			remarks = append(remarks, fmt.Sprintf(format, listOf(noun, names, most)))
		}
	}
	remark("ran DROP for %s", "database", o.names(dropsDatabase, n), len(o.facts))
	if len(o.names(changesServer, n)) > 0 {
		remarks = append(remarks, "changed accounts or settings of the cluster")
	}
	remark("created events that will change %s", "database", o.names(schedulesChange, n), len(o.facts))
	if o.incomplete {
		remarks = append(remarks, `may be truncated: it lacks the last line of a dump, "`+dumpTrailer+`"`)
	}
	changed := o.names(changesDatabase, n)
	referred := slices.DeleteFunc(o.names(namesDatabase, n), func(name string) bool {
		return slices.ContainsFunc(slices.Concat(changed, systemDatabases), func(db string) bool { return strings.EqualFold(db, name) })
	})
	if len(changed) > 0 {
		remark("also reads or refers to %s", "database", referred, len(referred))
	}
	if failed {
		remark("ran DROP for %s", "table", o.names(dropsTable, n), listedMax)
		n++ // a procedure that fails keeps its earlier changes
	}
	remark("runs unchecked statements at %s, which may have changed any database", "line", o.names(runsUnknown, n), listedMax)
	return remarks
}

// listOf returns a phrase such as "tables a, b and 3 more".
func listOf(noun string, names []string, most int) string {
	if len(names) == 1 {
		return noun + " " + visible(names[0])
	}
	if len(names) > most {
		names = append(names[:most:most], fmt.Sprintf("%d more", len(names)-most))
	}
	return noun + "s " + visible(strings.Join(names[:len(names)-1], ", ")+" and "+names[len(names)-1])
}
