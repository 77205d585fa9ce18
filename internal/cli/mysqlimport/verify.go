package mysqlimport

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/zeebo/xxh3"
	"golang.org/x/sync/errgroup"
)

// Sum stands for the rows of a table, in any order.
type Sum struct {
	Rows uint64
	Hash uint64
}

// Comparison is a table on both sides.
type Comparison struct {
	Table        string
	Source, Here Sum
}

// verifyLimit bounds the time for which the source's writers wait for the cluster.
const verifyLimit = 30 * time.Second

// Verify compares the rows of all tables. A source that is in use is stopped until the cluster has its last changes, and both are read as they are
// then.
func Verify(ctx context.Context, o Options) ([]Comparison, error) {
	from, to, err := o.open()
	if err != nil {
		return nil, err
	}
	defer from.Close()
	defer to.Close()
	databases, err := o.Source.databases(ctx, from)
	if err != nil {
		return nil, err
	}
	var all []*table
	for _, db := range databases {
		list, err := tables(ctx, from, db)
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	here := new(snapshot)
	defer func() { here.close() }()
	n := max(o.Connections, 1)
	source, err := takeSnapshot(ctx, from, all, n, func(at Position) error {
		bounded, cancel := context.WithTimeoutCause(ctx, verifyLimit, fmt.Errorf("the cluster did not catch up within %s; the source goes on", verifyLimit))
		defer cancel()
		err := awaitPosition(bounded, from, to, ChannelOf(databases), at, nil)
		if err != nil && !errors.Is(err, errNotFollowing) {
			return err
		}
		return here.begin(ctx, to, n)
	})
	if err != nil {
		return nil, err
	}
	defer source.close()
	return compare(ctx, all, source.conns, here.conns)
}

// begin begins transactions that see the present state.
func (s *snapshot) begin(ctx context.Context, db *sql.DB, n int) error {
	for range n {
		c, err := db.Conn(ctx)
		if err != nil {
			return err
		}
		s.conns = append(s.conns, c)
		if err := exec(ctx, c, append(slices.Clone(sourceSettings), "START TRANSACTION WITH CONSISTENT SNAPSHOT")...); err != nil {
			return err
		}
	}
	return nil
}

func compare(ctx context.Context, list []*table, source, here []*sql.Conn) ([]Comparison, error) {
	out := make([]Comparison, len(list))
	todo := make(chan int, len(list))
	for i := range list {
		todo <- i
	}
	close(todo)
	g, ctx := errgroup.WithContext(ctx)
	for i := range source {
		g.Go(func() error {
			for at := range todo {
				t := list[at]
				out[at].Table = t.db + "." + t.name
				var both sync.WaitGroup
				var serr, herr error
				both.Go(func() { out[at].Source, serr = t.sum(ctx, source[i]) })
				both.Go(func() { out[at].Here, herr = t.sum(ctx, here[i]) })
				both.Wait()
				if err := errors.Join(serr, herr); err != nil {
					return fmt.Errorf("table %s: %w", out[at].Table, err)
				}
			}
			return nil
		})
	}
	return out, g.Wait()
}

// sum adds up the rows of a table. The server does it, unless the table has documents, whose texts differ from server to server.
func (t *table) sum(ctx context.Context, c *sql.Conn) (s Sum, err error) {
	if slices.ContainsFunc(t.columns, func(c column) bool { return c.kind == "json" }) {
		return t.sumHere(ctx, c)
	}
	var list []string
	for _, col := range t.stored() {
		value := col.read()
		if col.isText() {
			value = "CONVERT(" + value + " USING utf8mb4)"
		}
		list = append(list, "COALESCE(CONCAT('+', "+value+"), '-')")
	}
	hash := "CONV(LEFT(SHA2(CONCAT_WS(',', " + strings.Join(list, ", ") + "), 256), 16), 16, 10)"
	err = c.QueryRowContext(ctx, "SELECT COUNT(*) AS n, COALESCE(BIT_XOR(CAST("+hash+" AS UNSIGNED)), 0) AS s FROM "+t.quoted()).Scan(&s.Rows, &s.Hash)
	return s, err
}

// sumHere reads all rows.
func (t *table) sumHere(ctx context.Context, c *sql.Conn) (s Sum, err error) {
	rows, err := c.QueryContext(ctx, t.query())
	if err != nil {
		return s, err
	}
	defer rows.Close()
	columns := t.stored()
	row, into := make([]sql.RawBytes, len(columns)), make([]any, len(columns))
	for i := range row {
		into[i] = &row[i]
	}
	var buf []byte
	for rows.Next() {
		if err := rows.Scan(into...); err != nil {
			return s, err
		}
		buf = buf[:0]
		for i, v := range row {
			switch {
			case v == nil:
				buf = append(buf, '-')
			case columns[i].kind == "json":
				if buf, err = appendDocument(append(buf, '+'), v); err != nil {
					return s, fmt.Errorf("column %s: %w", columns[i].name, err)
				}
			default:
				buf = append(append(buf, '+'), v...)
			}
			buf = append(buf, 0)
		}
		s.Rows++
		s.Hash ^= xxh3.Hash(buf)
	}
	return s, rows.Err()
}

// appendDocument appends a JSON document such that equal ones have equal texts.
func appendDocument(dst, text []byte) ([]byte, error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return nil, err
	}
	out, err := json.Marshal(plainNumbers(v)) // which sorts the keys
	return append(dst, out...), err
}

// plainNumbers writes 1.50 and 1.5 alike.
func plainNumbers(v any) any {
	switch v := v.(type) {
	case []any:
		for i := range v {
			v[i] = plainNumbers(v[i])
		}
	case map[string]any:
		for k := range v {
			v[k] = plainNumbers(v[k])
		}
	case json.Number:
		if f, err := v.Float64(); err == nil && strings.ContainsAny(v.String(), ".eE") {
			return json.Number(strconv.FormatFloat(f, 'g', -1, 64))
		}
	}
	return v
}
