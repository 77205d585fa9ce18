package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"
)

// -statements compares the CPU time of the small statements that applications send with MariaDB's.

const (
	shopCustomers, shopOrders, shopProducts = 20_000, 100_000, 1000
	statementClients                        = 8
)

// smallStatement is a statement whose markers get the arguments of a call. Calls have consecutive numbers. The result must have a
// defined order.
type smallStatement struct {
	name, text string
	args       func(call int) []any
}

// spread maps consecutive calls to distant numbers below n.
func spread(call, n int) int { return call * 7919 % n }

func byOrder(call int) []any    { return []any{spread(call, shopOrders)} }
func byCustomer(call int) []any { return []any{spread(call, shopCustomers)} }

func newRow(call int) []any {
	return []any{call, spread(call, shopCustomers), fmt.Sprint("Отзыв ", call)}
}

var smallStatements = []smallStatement{
	{"point read", "SELECT * FROM orders WHERE id = ?", byOrder},
	{"IN list", "SELECT id, name FROM customers WHERE id IN (?, ?, ?) ORDER BY id", func(call int) []any {
		return slices.Concat(byCustomer(call), byCustomer(call+1), byCustomer(call+2))
	}},
	{"join of two tables", "SELECT o.total, c.name FROM orders o JOIN customers c ON c.id = o.customer WHERE o.id = ?", byOrder},
	{"join of three tables", "SELECT o.total, c.name, p.title FROM orders o JOIN customers c ON c.id = o.customer " +
		"JOIN products p ON p.id = o.product WHERE o.id = ?", byOrder},
	{"join through an index", "SELECT c.name, o.id, o.total FROM customers c JOIN orders o ON o.customer = c.id WHERE c.id = ? " +
		"ORDER BY o.id", byCustomer},
	{"index, then a join", "SELECT o.id, p.title FROM orders o JOIN products p ON p.id = o.product WHERE o.customer = ? " +
		"ORDER BY o.id", byCustomer},
	{"keyset page", "SELECT id, total, placed FROM orders WHERE id > ? ORDER BY id LIMIT 20", byOrder},
	{"LIKE on an index", "SELECT id, name FROM customers WHERE name LIKE ? ORDER BY name LIMIT 10", func(call int) []any {
		return []any{fmt.Sprintf("клиент %04d%%", spread(call, shopCustomers/10))}
	}},
	{"index and filter", "SELECT id, total FROM orders WHERE customer = ? AND state <> ? AND total > ? ORDER BY id",
		func(call int) []any { return append(byCustomer(call), []string{"new", "paid"}[call%2], 100+call%300) }},
	{"aggregate", "SELECT COUNT(*), SUM(total) FROM orders WHERE customer = ?", byCustomer},
	{"subquery", "SELECT name, (SELECT MAX(total) FROM orders o WHERE o.customer = c.id) FROM customers c WHERE id = ?", byCustomer},
	{"update", "UPDATE customers SET visits = visits + 1 WHERE id = ?", byCustomer},
	{"joined update", "UPDATE customers c JOIN orders o ON o.customer = c.id SET c.spent = c.spent + o.total WHERE o.id = ?", byOrder},
	{"insert", "INSERT INTO notes VALUES (?, ?, ?)", newRow},
	{"insert with a trigger", "INSERT INTO reviews VALUES (?, ?, ?)", newRow},
}

func loadShop(c *shapeClient) {
	const collation = " COLLATE utf8mb4_unicode_ci" // both servers have it
	c.load("customers", "(id INT PRIMARY KEY, name VARCHAR(60), visits INT, spent DECIMAL(14, 2), KEY (name))"+collation,
		"i, CONCAT('Клиент ', LPAD(i, 5, '0')), 0, 0", shopCustomers)
	c.load("products", "(id INT PRIMARY KEY, title VARCHAR(60))"+collation, "i, CONCAT('Gerät ', MD5(i))", shopProducts)
	c.load("orders", "(id INT PRIMARY KEY, customer INT, product INT, state VARCHAR(10), total DECIMAL(10, 2), placed DATETIME, "+
		"KEY (customer))"+collation, fmt.Sprintf("i, i * 31 %% %d, i * 17 %% %d, ELT(1 + i %% 3, 'new', 'paid', 'sent'), i %% 997, "+
		"'2026-01-01' + INTERVAL i MINUTE", shopCustomers, shopProducts), shopOrders)
	c.run("CREATE TABLE notes (id BIGINT PRIMARY KEY, customer INT, body VARCHAR(100))"+collation, "CREATE TABLE reviews LIKE notes",
		"CREATE TRIGGER reviewed AFTER INSERT ON reviews FOR EACH ROW UPDATE customers SET visits = visits + 1 WHERE id = NEW.customer")
}

// statementServer is a server with the tables of loadShop.
type statementServer struct {
	*shapeClient
	calls atomic.Int64 // after those whose results are compared
}

// comparedCalls is the number of calls of each statement whose results must be the same on both servers.
const comparedCalls = 20

func measureStatements(ctx context.Context, o *options, w io.Writer, dir string) (err error) {
	d, err := newDeployment(o, playground, dir)
	if err != nil {
		return err
	}
	peer := newMariaDB(o.mariadbd, filepath.Join(dir, "mariadb"), o.mariadbPortAt(0))
	if peer == nil {
		return fmt.Errorf("-statements needs the program %q", o.mariadbd)
	}
	var servers [2]statementServer
	for i, s := range []server{d.process, peer} {
		if err := s.start(); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, s.stop()) }()
		if servers[i].shapeClient, err = newShapeClient(ctx, s); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, servers[i].close()) }()
		loadShop(servers[i].shapeClient)
		if _, err := idleCPU(s); err != nil || servers[i].failure() != nil {
			return errors.Join(err, servers[i].failure())
		}
	}
	var t table
	t.head("statement", "as text", "MariaDB", "ratio", "prepared", "MariaDB", "ratio")
	fmt.Fprintf(w, "µs of CPU time with %d connections, medians of %d alternating runs\n\n%s",
		statementClients, o.oltp.rounds, t.String())
	selected := regexp.MustCompile(o.oltp.only)
	for _, st := range smallStatements {
		if !selected.MatchString(st.name) {
			continue
		}
		cells, err := st.compare(o, &servers)
		if err != nil {
			return fmt.Errorf("%s: %w", st.name, err)
		}
		fmt.Fprint(w, t.line(append([]string{st.name}, cells...)...))
	}
	return nil
}

// literal returns the statement with the arguments of a call in its text. These have no quotes or backslashes.
func (st smallStatement) literal(call int) string {
	text := st.text
	for _, arg := range st.args(call) {
		value := fmt.Sprint(arg)
		if _, quoted := arg.(string); quoted {
			value = "'" + value + "'"
		}
		text = strings.Replace(text, "?", value, 1)
	}
	return text
}

// compare checks the results of the first calls, and returns the cells of the statement's line.
func (st smallStatement) compare(o *options, servers *[2]statementServer) (cells []string, err error) {
	for call := range comparedCalls {
		if difference := differentRows(servers[0].run(st.literal(call)), servers[1].run(st.literal(call))); difference != "" {
			return nil, errors.Join(fmt.Errorf("the servers return %.300s", difference), servers[0].failure(), servers[1].failure())
		}
	}
	for _, prepared := range []bool{false, true} {
		var costs [2][]time.Duration
		var ratios []float64
		for round := range o.oltp.rounds {
			for i := range servers {
				cost, err := servers[i].measure(st, prepared, o.oltp.length)
				if err != nil {
					return nil, err
				}
				costs[i] = append(costs[i], cost)
			}
			ratios = append(ratios, costs[0][round].Seconds()/costs[1][round].Seconds())
		}
		for _, all := range costs {
			cells = append(cells, fixed(1e6*quantile(all, 0.5).Seconds(), 0))
		}
		cells = append(cells, fixed(quantile(ratios, 0.5), 2))
	}
	return cells, nil
}

// measure returns the mean CPU time of the calls that all clients make in some time.
func (s *statementServer) measure(st smallStatement, prepared bool, length time.Duration) (time.Duration, error) {
	before, err := s.server.cpu()
	if err = errors.Join(err, s.failure()); err != nil {
		return 0, err
	}
	first, end := s.calls.Load(), time.Now().Add(length)
	err = eachClient(s.ctx, []int{s.server.port()}, shapeDatabase, statementClients, func(ctx context.Context, conn *sql.Conn) error {
		run := func(call int) (*sql.Rows, error) { return conn.QueryContext(ctx, st.literal(call)) }
		if prepared {
			statement, err := conn.PrepareContext(ctx, st.text)
			if err != nil {
				return err
			}
			defer statement.Close()
			run = func(call int) (*sql.Rows, error) { return statement.QueryContext(ctx, st.args(call)...) }
		}
		for time.Now().Before(end) {
			rows, err := run(comparedCalls + int(s.calls.Add(1)))
			if err != nil {
				return err
			}
			if err := errors.Join(rows.Close(), rows.Err()); err != nil {
				return err
			}
		}
		return nil
	})
	after, failure := s.server.cpu()
	return (after - before) / time.Duration(max(s.calls.Load()-first, 1)), errors.Join(err, failure)
}
