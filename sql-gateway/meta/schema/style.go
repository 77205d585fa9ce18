package schema

import (
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
)

// Style is the way in which a definition is printed. The text must mean the same to the server that will read it.
type Style uint8

const (
	// AsMySQL is the style of MySQL 8.4's SHOW CREATE.
	AsMySQL Style = iota
	// withCollations is AsMySQL for a cluster with binary default collations, where a character set does not imply MySQL's default.
	withCollations
	// ForCopies is read alike by Scree with any default collations, and by all versions of MySQL and MariaDB. It has display widths,
	// and the spellings utf8 and SLAVE.
	ForCopies
)

// ShownStyle returns the style of SHOW CREATE for a value of the variable DefaultCollations.
func ShownStyle(defaultCollations string) Style {
	if defaultCollations == compat.BinaryCollations {
		return withCollations
	}
	return AsMySQL
}

// charset spells the name of a character set or a collation.
func (s Style) charset(name string) string {
	if s == ForCopies {
		return name
	}
	return compat.Charset(name)
}

// omits reports whether the collation of a table or a database is omitted after its character set. MySQL always names those of
// utf8mb4, whose default depends on the session.
func (s Style) omits(set, collation string) bool {
	return s == AsMySQL && set != DefaultCharset && isMySQLDefault(set, collation)
}

func isMySQLDefault(set, collation string) bool {
	usual, err := value.MySQLDefaultCollation(set)
	return err == nil && usual.Name == collation
}

func (s Style) typeText(ft *tipb.FieldType) string {
	if s == ForCopies {
		return TypeString(ft)
	}
	return ShownType(ft)
}

func (s Style) replicaKeyword() string {
	if s == ForCopies {
		return "SLAVE"
	}
	return "REPLICA"
}

// ShownType is TypeString as MySQL 8.4 shows it. That keeps a display width only where it has an effect: for ZEROFILL, and for
// TINYINT(1), which clients take for a boolean.
func ShownType(ft *tipb.FieldType) string {
	text := TypeString(ft)
	switch ft.Tp {
	case column.TypeYear:
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeLongLong:
		if ft.Flag&column.FlagZerofill != 0 || ft.Tp == column.TypeTiny && ft.Flen == 1 && !column.IsUnsigned(ft) {
			return text
		}
	default:
		return text
	}
	name, rest, _ := strings.Cut(text, "(")
	_, attributes, _ := strings.Cut(rest, ")")
	return name + attributes
}
