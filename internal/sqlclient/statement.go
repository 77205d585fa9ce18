package sqlclient

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/go-sql-driver/mysql"
)

// Querier is a connection or a connection pool.
type Querier interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// Exec executes statements until one fails.
func Exec(ctx context.Context, q Querier, statements ...string) error {
	for _, s := range statements {
		if _, err := q.ExecContext(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// LoadData executes LOAD DATA LOCAL with the input that write produces. text returns the statement for the file 'Reader::<reader>'.
func LoadData(ctx context.Context, q Querier, text func(reader string) string, write func(io.Writer) error) (sql.Result, error) {
	in, out := io.Pipe()
	name := fmt.Sprintf("import-%p", in)
	mysql.RegisterReaderHandler(name, func() io.Reader { return in })
	defer mysql.DeregisterReaderHandler(name)
	written := make(chan error, 1)
	go func() {
		err := write(out)
		out.CloseWithError(err) // a nil error signals EOF
		written <- err
	}()
	result, err := q.ExecContext(ctx, text(name))
	in.CloseWithError(errors.Join(err, io.ErrClosedPipe)) // unblocks the writer if the server rejected the rows
	if werr := <-written; werr != nil && !errors.Is(werr, io.ErrClosedPipe) {
		return nil, werr
	}
	return result, err
}

// AppendField appends a value in the default format of LOAD DATA.
func AppendField(dst, value []byte) []byte {
	for _, c := range value {
		switch c {
		case '\\', '\t':
			dst = append(dst, '\\', c)
		case '\n':
			dst = append(dst, '\\', 'n')
		case '\r':
			dst = append(dst, '\\', 'r')
		case 0:
			dst = append(dst, '\\', '0')
		default:
			dst = append(dst, c)
		}
	}
	return dst
}

// IsCode reports whether err is a server's error with one of the codes.
func IsCode(err error, codes ...uint16) bool {
	e, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && slices.Contains(codes, e.Number)
}

// IsRefusal reports whether err is a server's answer to a statement, as opposed to a failure of the connection.
func IsRefusal(err error) bool { return errors.As(err, new(*mysql.MySQLError)) }
