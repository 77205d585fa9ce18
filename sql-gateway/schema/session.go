package schema

import (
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
