package schema

import (
	"cmp"
	"context"
	"time"
)

// Session holds the session settings that affect table definitions.
type Session struct {
	// Lenient is true outside strict SQL mode, as when a dump is loaded. Some errors then become warnings.
	Lenient bool
	// ZeroDates is true if sql_mode allows DEFAULT 0 for a date column.
	ZeroDates bool
	// Collation is the collation of strings that expressions convert from numbers and dates; "" means the default.
	Collation string
	// Defaults are the default collations.
	Defaults CollationDefaults
	// Zone is the time zone of TIMESTAMP defaults; nil is UTC.
	Zone *time.Location
	// StoredExpr returns the text and the collation to record for a new expression of a table, see Generated.Collation. nil keeps
	// the text, and records no collation.
	StoredExpr func(t *Table, text string) (stored, collation string, err error)
}

type sessionKey struct{}

// In returns a context that carries the settings to DDL.
func (s Session) In(ctx context.Context) context.Context {
	return context.WithValue(ctx, sessionKey{}, s)
}

func sessionOf(ctx context.Context) Session {
	s, _ := ctx.Value(sessionKey{}).(Session)
	return s
}

// ConnectionCollation returns the collation_connection of the Session in ctx.
func ConnectionCollation(ctx context.Context) string {
	return cmp.Or(sessionOf(ctx).Collation, DefaultCollate)
}
