package schema

import (
	"cmp"
	"context"
	"time"
)

// Session is what definitions depend on of the session that gives them.
type Session struct {
	// Lenient: it is not in strict mode, as dumps are not. Some errors are warnings there.
	Lenient bool
	// ZeroDates: sql_mode lets DEFAULT 0 be a date.
	ZeroDates bool
	// Collation is that of text which expressions make of numbers and dates; "" is the default one.
	Collation string
	// Zone is the time zone of TIMESTAMP defaults; nil is UTC.
	Zone *time.Location
	// ExprCollation returns the collation to record for a new expression of a table, see Generated.Collation. nil records none.
	ExprCollation func(t *Table, text string) (string, error)
}

type sessionKey struct{}

// In has the DDL that runs under ctx be that of the session.
func (s Session) In(ctx context.Context) context.Context {
	return context.WithValue(ctx, sessionKey{}, s)
}

func sessionOf(ctx context.Context) Session {
	s, _ := ctx.Value(sessionKey{}).(Session)
	return s
}

// ConnectionCollation returns collation_connection of the session that runs DDL under ctx.
func ConnectionCollation(ctx context.Context) string {
	return cmp.Or(sessionOf(ctx).Collation, DefaultCollate)
}
