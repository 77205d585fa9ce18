package redact

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Logger returns a logger that omits literals and the values of rows while on reports true. It finds them by the keys of a record's
// attributes: "query" is a statement, and "err" and "warning" are messages.
func Logger(log *slog.Logger, on func() bool) *slog.Logger {
	return slog.New(logHandler{log.Handler(), on})
}

type logHandler struct {
	slog.Handler
	on func() bool
}

// Handle implements slog.Handler.
func (h logHandler) Handle(ctx context.Context, r slog.Record) error {
	if !h.on() {
		return h.Handler.Handle(ctx, r)
	}
	redacted := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	for a := range r.Attrs {
		switch a.Key {
		case "query":
			text, _ := parser.NormalizeDigest(a.Value.String())
			a.Value = slog.StringValue(text)
		case "err", "warning":
			a.Value = slog.StringValue(withoutValues(a.Value))
		}
		redacted.AddAttrs(a)
	}
	return h.Handler.Handle(ctx, redacted)
}

// WithAttrs implements slog.Handler.
func (h logHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return logHandler{h.Handler.WithAttrs(attrs), h.on}
}

// WithGroup implements slog.Handler.
func (h logHandler) WithGroup(name string) slog.Handler {
	return logHandler{h.Handler.WithGroup(name), h.on}
}

// withoutValues returns a message without the parts that may have values. An error for a client keeps only its code, because SIGNAL
// can give it any text. Other messages quote values, which may contain quotes, so all from the first quote to the last is dropped.
func withoutValues(message slog.Value) string {
	text := message.String()
	if err, ok := message.Any().(error); ok {
		if code, own := clientError(err); own != "" {
			text = strings.ReplaceAll(text, own, fmt.Sprint("error ", code))
		}
	}
	const quotes = `'"`
	first, last := strings.IndexAny(text, quotes), strings.LastIndexAny(text, quotes)
	switch {
	case first < 0:
		return text
	case first == last: // the message was truncated
		return text[:first] + "?"
	}
	return text[:first] + "?" + text[last+1:]
}

// coded is an error with a MySQL error code, such as that of SIGNAL.
type coded interface {
	error
	MySQLCode() uint16
}

// clientError returns the code and text of the error for a client that err wraps. text is empty if there is none.
func clientError(err error) (code uint16, text string) {
	if e, ok := errors.AsType[*mysql.SQLError](err); ok {
		return e.Code, e.Error()
	}
	if e, ok := errors.AsType[*sqlerr.Error](err); ok {
		return e.Code, e.Error()
	}
	if e, ok := errors.AsType[*value.Error](err); ok {
		return e.Code, e.Error()
	}
	if e, ok := errors.AsType[coded](err); ok {
		return e.MySQLCode(), e.Error()
	}
	return 0, ""
}
