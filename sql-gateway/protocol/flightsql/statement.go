package flightsql

import (
	"context"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/memory"
)

// GetFlightInfoStatement implements flightsql.Server. It starts the statement immediately; DoGet fetches the rows.
func (s *Service) GetFlightInfoStatement(
	ctx context.Context, q flightsql.StatementQuery, d *flight.FlightDescriptor,
) (*flight.FlightInfo, error) {
	c := clientOf(ctx)
	r, err := c.run(ctx, adHocTransaction(q.GetTransactionId()), statement(q.GetQuery()))
	if err != nil {
		return nil, err
	}
	return c.flightInfo(r, d)
}

// flightInfo returns the FlightInfo of a result. If it has a result set, the result is held for DoGet and the endpoint has its
// ticket.
func (c *client) flightInfo(r *result, d *flight.FlightDescriptor) (*flight.FlightInfo, error) {
	info := &flight.FlightInfo{
		FlightDescriptor: d, Schema: flight.SerializeSchema(r.schema(), memory.DefaultAllocator), TotalRecords: -1, TotalBytes: -1,
	}
	if r.columns == nil {
		info.TotalRecords = r.affected // clients show this as the affected rows
		return info, nil
	}
	name, err := c.addResult(r)
	if err != nil {
		return nil, err
	}
	ticket, err := flightsql.CreateStatementQueryTicket(name)
	info.Endpoint = []*flight.FlightEndpoint{{Ticket: &flight.Ticket{Ticket: ticket}}} // no location: use this connection
	return info, err
}

// DoGetStatement implements flightsql.Server.
func (s *Service) DoGetStatement(
	ctx context.Context, t flightsql.StatementQueryTicket,
) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	c := clientOf(ctx)
	r, err := c.popResult(t.GetStatementHandle())
	if err != nil { // ADBC may read a partition on another connection
		for _, other := range s.tokens.ofLogin(c.currentLogin()) {
			if r, err = other.popResult(t.GetStatementHandle()); err == nil {
				break
			}
		}
	}
	if err != nil {
		return nil, nil, err
	}
	return r.schema(), r.chunks(ctx), nil
}

// chunks streams the result from a new goroutine. The channel is closed at the end.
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
			_ = send(flight.StreamChunk{Err: statusOf(err)}) // fails if the client has disconnected
		}
	}()
	return out
}

// GetSchemaStatement implements flightsql.Server.
func (s *Service) GetSchemaStatement(
	ctx context.Context, q flightsql.StatementQuery, _ *flight.FlightDescriptor,
) (*flight.SchemaResult, error) {
	d, err := clientOf(ctx).describe(ctx, string(q.GetTransactionId()), q.GetQuery())
	if err != nil {
		return nil, err
	}
	return &flight.SchemaResult{Schema: flight.SerializeSchema(d.schema(), memory.DefaultAllocator)}, nil
}

// describe returns the description of a statement without executing it.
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

func (d description) schema() *arrow.Schema { return converterOf(d.columns, d.decimals).Schema() }

// DoPutCommandStatementUpdate implements flightsql.Server.
func (s *Service) DoPutCommandStatementUpdate(ctx context.Context, q flightsql.StatementUpdate) (int64, error) {
	return clientOf(ctx).exec(ctx, adHocTransaction(q.GetTransactionId()), statement(q.GetQuery()))
}
