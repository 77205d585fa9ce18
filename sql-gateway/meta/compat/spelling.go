package compat

import (
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// This file has the spellings that differ between the modes. Statements may use the spellings of all modes.

// Charset spells the name of a character set or a collation. Other texts remain unchanged.
func (m Mode) Charset(name string) string {
	if rest, ok := strings.CutPrefix(name, "utf8"); m.Has(SpellsUTF8MB3) && ok && (rest == "" || rest[0] == '_') {
		return "utf8mb3" + rest
	}
	return name
}

// Value spells the value of a system variable, or of a column of a system table or of SHOW. name is that of the variable or the
// column, and says whether the value is a character set or a collation.
func (m Mode) Value(name, value string) string {
	spelled := m.Charset(value)
	if spelled == value {
		return value
	}
	name = strings.ToLower(name)
	if strings.Contains(name, "collat") || strings.Contains(name, "character_set_") || name == "charset" {
		return spelled
	}
	return value
}

// HidesWidth reports whether a type is shown without its display width. MySQL keeps the width where it has an effect: for ZEROFILL,
// and for TINYINT(1), which clients take for a boolean.
func (m Mode) HidesWidth(ft *tipb.FieldType) bool {
	if !m.Has(HidesWidths) {
		return false
	}
	switch ft.Tp {
	case column.TypeYear:
		return true
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeLongLong:
		isBoolean := ft.Tp == column.TypeTiny && ft.Flen == 1 && !column.IsUnsigned(ft)
		return ft.Flag&column.FlagZerofill == 0 && !isBoolean
	}
	return false
}

// EventStatus spells the status of an event.
func (m Mode) EventStatus(status string) string {
	if m.Has(SpellsReplica) && status == "SLAVESIDE_DISABLED" {
		return "REPLICA_SIDE_DISABLED"
	}
	return status
}

// ReplicaKeyword returns the keyword for a replica, as in DISABLE ON REPLICA.
func (m Mode) ReplicaKeyword() string {
	if m.Has(SpellsReplica) {
		return "REPLICA"
	}
	return "SLAVE"
}
