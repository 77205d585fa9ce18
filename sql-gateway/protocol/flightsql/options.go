package flightsql

import (
	"context"
	"slices"

	"github.com/apache/arrow/go/v17/arrow/flight"
	"google.golang.org/grpc/metadata"

	"github.com/scree-db/scree/internal/sqlquote"
)

// Names of the session options that drivers set.
const (
	catalogOption = "catalog"
	schemaOption  = "schema"
)

// SetSessionOptions implements flightsql.Server. The schema option sets the default database.
func (s *Service) SetSessionOptions(
	ctx context.Context, req *flight.SetSessionOptionsRequest,
) (*flight.SetSessionOptionsResult, error) {
	c, failed := clientOf(ctx), make(map[string]*flight.SetSessionOptionsResultError)
	for name, value := range req.GetSessionOptions() {
		text := value.GetStringValue()
		switch {
		case name == catalogOption && text == catalogName:
		case name == schemaOption && text != "":
			if err := c.use(ctx, text); err != nil {
				return nil, err
			}
		case name == catalogOption || name == schemaOption:
			failed[name] = &flight.SetSessionOptionsResultError{Value: flight.SetSessionOptionsResultErrorInvalidValue}
		default:
			failed[name] = &flight.SetSessionOptionsResultError{Value: flight.SetSessionOptionsResultErrorInvalidName}
		}
	}
	return &flight.SetSessionOptionsResult{Errors: failed}, nil
}

// requestedDatabase returns the call's databaseHeader, or "". If the header is repeated, the last one counts.
func requestedDatabase(ctx context.Context) string {
	if values := metadata.ValueFromIncomingContext(ctx, databaseHeader); len(values) > 0 {
		return values[len(values)-1]
	}
	return ""
}

// followDatabaseHeader changes the default database if the call's header differs from the previous one. Drivers repeat the header
// in every call, which must not undo USE or the schema option.
func (c *client) followDatabaseHeader(ctx context.Context) error {
	database := requestedDatabase(ctx)
	if database == "" {
		return nil
	}
	c.headerMu.Lock()
	defer c.headerMu.Unlock()
	if database == c.header {
		return nil
	}
	if err := c.use(ctx, database); err != nil {
		return err
	}
	c.setHeader(database)
	return nil
}

// forgetDatabase makes the next session start without a database, unless its first call has the header.
func (c *client) forgetDatabase() {
	c.headerMu.Lock()
	defer c.headerMu.Unlock()
	c.setHeader("")
	c.setDatabase("")
}

// setHeader records the databaseHeader that has taken effect. The caller holds c.headerMu.
func (c *client) setHeader(database string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.header = database
}

// use changes the default database of all sessions of the client.
func (c *client) use(ctx context.Context, database string) error {
	use := statement("USE " + sqlquote.Identifier(database))
	if _, err := c.exec(ctx, "", use); err != nil {
		return err
	}
	for _, s := range c.setDatabase(database) {
		if _, err := s.exec(ctx, "", use); isConnectionLost(err) {
			c.dropSession(s)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// setDatabase sets the default database of the sessions that the client opens later. It returns the open sessions other than the
// main one.
func (c *client) setDatabase(database string) []*session {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := *c.login
	l.database = database
	c.login = &l
	return slices.DeleteFunc(slices.Clone(c.sessions), func(s *session) bool { return s == c.main })
}

// GetSessionOptions implements flightsql.Server.
func (s *Service) GetSessionOptions(
	ctx context.Context, _ *flight.GetSessionOptionsRequest,
) (*flight.GetSessionOptionsResult, error) {
	options := map[string]any{catalogOption: catalogName}
	err := clientOf(ctx).queryRows(ctx, func(row []string) error { options[schemaOption] = row[0]; return nil }, "SELECT DATABASE()")
	if err != nil {
		return nil, err
	}
	values, err := flight.NewSessionOptionValues(options)
	return &flight.GetSessionOptionsResult{SessionOptions: values}, err
}
