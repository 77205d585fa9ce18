package mysqlimport

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/tablediff"
)

// object identifies something in a database.
type object struct {
	// kind is in lower case: table, view, function, procedure, trigger, event, or one that only the source has, such as sequence.
	kind     string
	db, name string
}

// String returns the name for messages, such as "view shop.totals".
func (o object) String() string { return o.kind + " " + o.db + "." + o.name }

func (o object) quoted() string { return sqlquote.Identifier(o.db) + "." + sqlquote.Identifier(o.name) }

// table is a base table.
type table struct {
	object
	columns       []column
	engine        string
	transactional bool
	bytes         int64 // estimated data size
}

type column struct {
	tablediff.Column // ListsDecimals is set for JSON if the server has JSON_TABLE, which MySQL 5.7 lacks
	charset          string
	fullType         string // COLUMN_TYPE
	printedDefault   string // COLUMN_DEFAULT
}

// program is a view, routine, trigger or event.
type program struct {
	object
	// fires describes when a trigger runs, such as "2. BEFORE INSERT ON t".
	fires string
}

// inventory lists the objects of some databases.
type inventory struct {
	tables []*table
	// programs has the triggers of a table in the order in which they fire.
	programs []program
	// unsupported has the objects that hold data of a kind that the cluster cannot store.
	unsupported []object
}

// listObjects returns everything in the databases that the connection's user can see. It works on the source and on the cluster.
func listObjects(s *session, databases []string) *inventory {
	transactional := s.list("SELECT engine FROM information_schema.engines WHERE transactions = 'YES'")
	inv := new(inventory)
	for _, db := range databases {
		inv.addTables(s, db, transactional)
		inv.addPrograms(s, db)
	}
	return inv
}

func (inv *inventory) addTables(s *session, db string, transactional []string) {
	rows := s.rows("SELECT table_name, table_type, engine, COALESCE(data_length, 0) FROM information_schema.tables" +
		" WHERE table_schema = " + quoteText(db) + " ORDER BY table_name")
	byName := map[string]*table{}
	for _, row := range rows {
		switch name, kind := row[0], strings.ToLower(row[1]); kind {
		case "base table":
			t := &table{object: object{"table", db, name}, engine: row[2], transactional: slices.Contains(transactional, row[2])}
			t.bytes, _ = strconv.ParseInt(row[3], 10, 64) // only for the order of tables and for progress
			inv.tables, byName[name] = append(inv.tables, t), t
		case "view":
			inv.programs = append(inv.programs, program{object: object{kind, db, name}})
		case "system versioned":
			inv.unsupported = append(inv.unsupported, object{"system-versioned table", db, name})
		default:
			inv.unsupported = append(inv.unsupported, object{kind, db, name})
		}
	}
	addColumns(s, db, byName)
}

func addColumns(s *session, db string, byName map[string]*table) {
	hasJSONTable := !s.refuses("SELECT 1"+tablediff.FromDecimals("1"), codeParse)
	rows := s.rows("SELECT table_name, column_name, data_type, character_set_name, extra, numeric_scale, is_nullable," +
		" column_type, column_default, collation_name FROM information_schema.columns WHERE table_schema = " + quoteText(db) +
		" ORDER BY table_name, ordinal_position")
	for _, row := range rows {
		c, extra := column{charset: row[3], fullType: row[7], printedDefault: row[8]}, strings.ToUpper(row[4])
		c.Name, c.Kind, c.Scale, c.Collation = row[1], strings.ToLower(row[2]), row[5], row[9]
		c.Nullable, c.ListsDecimals = row[6] == "YES", hasJSONTable && c.Kind == "json"
		c.Stored = strings.Contains(extra, "STORED GENERATED") || extra == "PERSISTENT"
		c.Generated = c.Stored || strings.Contains(extra, "VIRTUAL")
		if t := byName[row[0]]; t != nil {
			t.columns = append(t.columns, c)
		}
	}
}

func (inv *inventory) addPrograms(s *session, db string) {
	for _, query := range []string{
		"SELECT routine_type, routine_name FROM information_schema.routines WHERE routine_schema = ",
		"SELECT 'event', event_name FROM information_schema.events WHERE event_schema = ",
	} {
		for _, row := range s.rows(query + quoteText(db) + " ORDER BY 1, 2") {
			inv.programs = append(inv.programs, program{object: object{strings.ToLower(row[0]), db, row[1]}})
		}
	}
	rows := s.rows("SELECT trigger_name, action_timing, event_manipulation, event_object_table" +
		" FROM information_schema.triggers WHERE trigger_schema = " + quoteText(db) + " ORDER BY 4, 3, 2, action_order")
	count := map[string]int{}
	for _, row := range rows {
		when := row[1] + " " + row[2] + " ON " + row[3]
		count[when]++
		inv.programs = append(inv.programs, program{object{"trigger", db, row[0]}, fmt.Sprintf("%d. %s", count[when], when)})
	}
}

// checkSupported returns an error that names each object whose data the cluster cannot store.
func (inv *inventory) checkSupported() error {
	var errs []error
	for _, o := range inv.unsupported {
		errs = append(errs, fmt.Errorf("%s: not supported", o))
	}
	return errors.Join(errs...)
}
