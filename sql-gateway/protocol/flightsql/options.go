package flightsql

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow/flight"

	"github.com/scree-db/scree/internal/sqlquote"
)

// Options of a session that drivers set by name.
const (
	catalogOption = "catalog"
	schemaOption  = "schema"
)

// SetSessionOptions implements flightsql.Server: the schema is the database that names without one are looked up in.
func (s *Service) SetSessionOptions(ctx context.Context, req *flight.SetSessionOptionsRequest) (*flight.SetSessionOptionsResult, error) {
	c, failed := clientOf(ctx), make(map[string]*flight.SetSessionOptionsResultError)
	for name, value := range req.GetSessionOptions() {
		text := value.GetStringValue()
		switch {
		case name == catalogOption && text == catalogName:
		case name == schemaOption && text != "":
			if _, err := c.do(ctx, "", statement("USE "+sqlquote.Identifier(text))); err != nil {
				return nil, err
			}
			c.use(text)
		case name == catalogOption || name == schemaOption:
			failed[name] = &flight.SetSessionOptionsResultError{Value: flight.SetSessionOptionsResultErrorInvalidValue}
		default:
			failed[name] = &flight.SetSessionOptionsResultError{Value: flight.SetSessionOptionsResultErrorInvalidName}
		}
	}
	return &flight.SetSessionOptionsResult{Errors: failed}, nil
}

// use has later sessions begin in a database.
func (c *client) use(database string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := *c.login
	l.database = database
	c.login = &l
}

// GetSessionOptions implements flightsql.Server.
func (s *Service) GetSessionOptions(ctx context.Context, _ *flight.GetSessionOptionsRequest) (*flight.GetSessionOptionsResult, error) {
	options := map[string]any{catalogOption: catalogName}
	err := clientOf(ctx).rowsOf(ctx, func(row []string) error { options[schemaOption] = row[0]; return nil }, "SELECT DATABASE()")
	if err != nil {
		return nil, err
	}
	values, err := flight.NewSessionOptionValues(options)
	return &flight.GetSessionOptionsResult{SessionOptions: values}, err
}
