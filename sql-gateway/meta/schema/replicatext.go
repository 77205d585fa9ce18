package schema

import (
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// The binary log has DDL that is generated from definitions, so that MySQL, MariaDB and Scree all accept it and mean the same by
// it. Such a text assumes the time zone UTC, the default quoting rules, and the table's database as the current one.

// ReplicaCreateTable returns the CREATE TABLE statement that gives a replica the table t of s.
func (s *Snapshot) ReplicaCreateTable(t *Table) (string, error) {
	t, err := s.forReplica(t)
	if err != nil {
		return "", err
	}
	return withMariaDBAlternatives(CreateTableText(s.WithExplicitPolicy(t), t.AutoIncStart)), nil
}

// ReplicaDatabaseOptions returns the name and the options of a database, as they follow CREATE DATABASE or ALTER DATABASE.
func ReplicaDatabaseOptions(db *Database) string {
	return withMariaDBCollations(sqlquote.Identifier(db.Name)+" CHARACTER SET "+db.Charset+collateClause(" COLLATE ", db.Collate)) +
		policyText(db.Placement)
}

// forReplica returns a copy of t for printing. Its TIMESTAMP defaults are in UTC, and its foreign keys spell their parents as s
// does, because names are case-sensitive on most replicas. It lacks the foreign keys that replicas cannot have.
func (s *Snapshot) forReplica(t *Table) (_ *Table, err error) {
	out := *t
	out.Columns, out.ForeignKeys = slices.Clone(t.Columns), nil
	for i, c := range t.Columns {
		if out.Columns[i], err = c.InZone(time.UTC); err != nil {
			return nil, err
		}
	}
	for _, f := range t.ForeignKeys {
		spelled, parent := *f, s.parentOf(t, f)
		if parent != nil {
			spelled.RefDB, spelled.RefTable = parent.DB, parent.Name
		}
		if !mixesCollations(t, parent, f) {
			out.ForeignKeys = append(out.ForeignKeys, &spelled)
		}
	}
	return &out, nil
}

// withMariaDBAlternatives adapts a table definition to MariaDB. It hides the introducer of a literal with an escape sequence,
// which MariaDB would store unescaped and then fail to parse, and the NULL or NOT NULL of a generated column, which it rejects.
// It also spells out GEOMCOLLECTION.
func withMariaDBAlternatives(text string) string {
	parts := syntax.Parts(text, 0)
	for i := len(parts) - 1; i >= 0; i-- {
		switch p, next := parts[i], parts.At(i+1); {
		case p.Word == "_utf8mb4" && isEscapedLiteral(next):
			text = text[:p.From] + "/*!80000 _utf8mb4 */" + text[p.To():]
		case p.Word == "geomcollection":
			text = text[:p.From] + "geometrycollection" + text[p.To():]
		case p.Word != "stored" && p.Word != "virtual":
		case next.Word == "null":
			text = text[:next.From] + "/*!50700 NULL */" + text[next.To():]
		case next.Word == "not":
			text = text[:next.From] + "/*!50700 NOT NULL */" + text[parts[i+2].To():]
		}
	}
	return withMariaDBCollations(text)
}

func isEscapedLiteral(p syntax.Part) bool {
	return p.Kind == syntax.String && strings.Contains(p.Text, `\`)
}

// withMariaDBCollations gives each COLLATE clause with a collation of MySQL 8 an alternative for MariaDB. Each server skips the
// other's comment. The alternatives are NO PAD too, so that values that differ in trailing spaces remain distinct.
func withMariaDBCollations(text string) string {
	var b strings.Builder
	parts, end := syntax.Parts(text, 0), 0
	for i, p := range parts {
		if p.Word != "collate" {
			continue
		}
		name := parts[i+1]
		if name.Word == "=" {
			name = parts[i+2]
		}
		other := mariaDBCollation(name.Word)
		if other == name.Word || strings.HasSuffix(text[:p.From], "/*!80000 ") { // see collateClause
			continue
		}
		b.WriteString(text[end:p.From] + "/*!80000 COLLATE " + name.Word + " */ /*M! COLLATE " + other + " */")
		end = name.To()
	}
	return b.String() + text[end:]
}

// mariaDBCollation returns the collation that the log gives a MariaDB replica for the named one.
func mariaDBCollation(name string) string {
	switch {
	case !strings.Contains(name, "_0900_"):
		return name
	case strings.HasSuffix(name, "_ai_ci"):
		return "utf8mb4_unicode_520_nopad_ci"
	}
	return "utf8mb4_nopad_bin"
}

// columnNameMax is the length of the longest column name that MySQL accepts.
const columnNameMax = 64

// ReplicaViewColumn returns the name of a view's column. If that is the text of an expression and not a valid name, it returns the
// name that MySQL generates for the n-th column.
func ReplicaViewColumn(name string, n int) string {
	if name == "" || strings.HasSuffix(name, " ") || strings.Contains(name, "\x00") || utf8.RuneCountInString(name) > columnNameMax {
		return "Name_exp_" + strconv.Itoa(n)
	}
	return name
}

// ReplicaSelect returns the stored SELECT of a view with the names of databases and tables spelled as in s, and with one spelling
// for each alias.
func (s *Snapshot) ReplicaSelect(text string) string {
	parts := syntax.Parts(text, 0)
	nameAt := func(i int) string {
		if i >= len(parts) || parts[i].Kind != syntax.Name {
			return ""
		}
		name, _ := parts[i].Identifier()
		return name
	}
	exact, usual := make(map[int]string), make(map[string]string)
	for i := range parts {
		if nameAt(i) == "" || nameAt(i+2) == "" || parts[i+1].Word != "." || i > 0 && parts[i-1].Word == "." {
			continue
		}
		if t, err := s.Table(nameAt(i), nameAt(i+2)); err == nil {
			exact[i], exact[i+2], usual[strings.ToLower(t.Name)] = t.DB, t.Name, t.Name
		} else if r := s.Routine("FUNCTION", nameAt(i), nameAt(i+2)); r != nil {
			exact[i] = r.DB
		}
	}
	var b strings.Builder
	end := 0
	for i, p := range parts {
		name := nameAt(i)
		if name == "" {
			continue
		}
		lower := strings.ToLower(name)
		if name = exact[i]; name == "" {
			if usual[lower] == "" {
				usual[lower] = ReplicaViewColumn(nameAt(i), i)
			}
			name = usual[lower]
		}
		b.WriteString(text[end:p.From] + sqlquote.Identifier(name))
		end = p.To()
	}
	return b.String() + text[end:]
}
