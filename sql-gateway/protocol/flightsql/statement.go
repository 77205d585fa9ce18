package flightsql

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/memory"
)

// GetFlightInfoStatement implements flightsql.Server. The statement runs now; its rows wait for DoGet.
func (s *Service) GetFlightInfoStatement(ctx context.Context, q flightsql.StatementQuery, d *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	c := clientOf(ctx)
	r, err := c.run(ctx, string(q.GetTransactionId()), statement(q.GetQuery()))
	if err != nil {
		return nil, err
	}
	return c.info(r, d)
}

// info says where the rows of a result are.
func (c *client) info(r *result, d *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	info := &flight.FlightInfo{FlightDescriptor: d, Schema: flight.SerializeSchema(r.schema(), memory.DefaultAllocator), TotalRecords: -1, TotalBytes: -1}
	if r.columns == nil {
		info.TotalRecords = r.affected // which clients show as the rows of a change
		return info, nil
	}
	name, err := c.keep(r)
	if err != nil {
		return nil, err
	}
	ticket, err := flightsql.CreateStatementQueryTicket(name)
	info.Endpoint = []*flight.FlightEndpoint{{Ticket: &flight.Ticket{Ticket: ticket}}} // without a location: on this connection
	return info, err
}

// DoGetStatement implements flightsql.Server.
func (s *Service) DoGetStatement(ctx context.Context, t flightsql.StatementQueryTicket) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	r, err := clientOf(ctx).take(t.GetStatementHandle())
	if err != nil {
		return nil, nil, err
	}
	return r.schema(), r.chunks(ctx), nil
}

// chunks reads the result for a call. The channel is closed at its end.
func (r *result) chunks(ctx context.Context) <-chan flight.StreamChunk {
	out := make(chan flight.StreamChunk)
	send := func(chunk flight.StreamChunk) error {
		select {
		case out <- chunk:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	go func() {
		defer close(out)
		defer context.AfterFunc(ctx, r.cancel)()
		if err := r.each(func(record arrow.Record) error { return send(flight.StreamChunk{Data: record}) }); err != nil {
			_ = send(flight.StreamChunk{Err: statusOf(err)}) // fails if the client is gone
		}
	}()
	return out
}

// GetSchemaStatement implements flightsql.Server.
func (s *Service) GetSchemaStatement(ctx context.Context, q flightsql.StatementQuery, _ *flight.FlightDescriptor) (*flight.SchemaResult, error) {
	d, err := clientOf(ctx).describe(ctx, string(q.GetTransactionId()), q.GetQuery())
	if err != nil {
		return nil, err
	}
	return &flight.SchemaResult{Schema: flight.SerializeSchema(d.schema(), memory.DefaultAllocator)}, nil
}

// describe says what a statement would return.
func (c *client) describe(ctx context.Context, txn, text string) (d description, err error) {
	err = c.inSession(ctx, txn, func(s *session) error {
		st, described, err := s.prepare(ctx, txn, text)
		if err != nil {
			return err
		}
		d = described
		return s.unprepare(ctx, st)
	})
	return d, err
}

func (d description) schema() *arrow.Schema { return converterOf(d.columns).Schema() }

// DoPutCommandStatementUpdate implements flightsql.Server.
func (s *Service) DoPutCommandStatementUpdate(ctx context.Context, q flightsql.StatementUpdate) (int64, error) {
	return clientOf(ctx).do(ctx, string(q.GetTransactionId()), statement(q.GetQuery()))
}
