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

// Sum is an order-independent checksum of the rows of a table.
type Sum struct {
	Rows uint64
	Hash uint64
}

// Comparison holds the checksums of one table at the source and in the cluster.
type Comparison struct {
	Table        string
	Source, Here Sum
}

// verifyTimeout bounds how long writes at the source are blocked while the cluster catches up.
const verifyTimeout = 30 * time.Second

// Verify compares the rows of all tables by checksum. It blocks writes at the source until the cluster has caught up, and then
// reads both sides from snapshots of that state.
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
		bounded, cancel := context.WithTimeoutCause(ctx, verifyTimeout,
			fmt.Errorf("the cluster did not catch up within %s; the source accepts writes again", verifyTimeout))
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

// begin opens n connections and starts a consistent-snapshot transaction on each.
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
				both.Go(func() { out[at].Source, serr = t.checksum(ctx, source[i]) })
				both.Go(func() { out[at].Here, herr = t.checksum(ctx, here[i]) })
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

// checksum computes the checksum of a table. The server computes it unless the table has JSON columns, whose text form differs
// between servers.
func (t *table) checksum(ctx context.Context, c *sql.Conn) (s Sum, err error) {
	if slices.ContainsFunc(t.columns, func(c column) bool { return c.kind == "json" }) {
		return t.clientChecksum(ctx, c)
	}
	var list []string
	for _, col := range t.storedColumns() {
		value := col.selectExpr()
		if col.isText() {
			value = "CONVERT(" + value + " USING utf8mb4)"
		}
		list = append(list, "COALESCE(CONCAT('+', "+value+"), '-')")
	}
	hash := "CONV(LEFT(SHA2(CONCAT_WS(',', " + strings.Join(list, ", ") + "), 256), 16), 16, 10)"
	err = c.QueryRowContext(ctx, "SELECT COUNT(*) AS n, COALESCE(BIT_XOR(CAST("+hash+" AS UNSIGNED)), 0) AS s FROM "+t.quoted()).
		Scan(&s.Rows, &s.Hash)
	return s, err
}

// clientChecksum reads all rows and computes the checksum in this process.
func (t *table) clientChecksum(ctx context.Context, c *sql.Conn) (s Sum, err error) {
	rows, err := c.QueryContext(ctx, t.selectStatement())
	if err != nil {
		return s, err
	}
	defer rows.Close()
	columns := t.storedColumns()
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
				if buf, err = appendCanonicalJSON(append(buf, '+'), v); err != nil {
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

// appendCanonicalJSON appends a JSON document in a canonical form, so that equal documents have equal text.
func appendCanonicalJSON(dst, text []byte) ([]byte, error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var v any
	if err := d.Decode(&v); err != nil {
		return nil, err
	}
	out, err := json.Marshal(normalizeNumbers(v)) // Marshal sorts the keys
	return append(dst, out...), err
}

// normalizeNumbers gives equal numbers, such as 1.50 and 1.5, the same text.
func normalizeNumbers(v any) any {
	switch v := v.(type) {
	case []any:
		for i := range v {
			v[i] = normalizeNumbers(v[i])
		}
	case map[string]any:
		for k := range v {
			v[k] = normalizeNumbers(v[k])
		}
	case json.Number:
		if f, err := v.Float64(); err == nil && strings.ContainsAny(v.String(), ".eE") {
			return json.Number(strconv.FormatFloat(f, 'g', -1, 64))
		}
	}
	return v
}
