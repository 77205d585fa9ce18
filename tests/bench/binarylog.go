package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
	"golang.org/x/sync/errgroup"
)

// This file implements -log-bin: the delay of the binary log, and its cost on three replicas.

// commitRates are the commits a second at which the delay is measured.
var commitRates = []int{10, 100, 1000}

const (
	// lagWriters is the number of connections that share a commit rate.
	lagWriters = 32
	// lagRowsDefault is the size of the large transactions without -bulk.
	lagRowsDefault = 1_000_000
	// lagRowsMax is within the 216^3 numbers that the INSERT generates.
	lagRowsMax = 10_000_000
)

// newLoggedDeployment prepares a production deployment whose gateway has --log-bin.
func newLoggedDeployment(o *options, dir string) (*deployment, error) {
	d, err := newDeployment(o, production, dir)
	if err == nil {
		d.label, d.args = "Scree with --log-bin", append(d.args, "--log-bin")
	}
	return d, err
}

// measureLogCost is measureOLTP for a cluster with a binary log and one without.
func measureLogCost(ctx context.Context, o *options, w io.Writer, dir string) error {
	if o.topology != production {
		return errors.New("-log-bin is not supported with -topology nodes")
	}
	plain, err := newDeployment(o, production, dir)
	if err != nil {
		return err
	}
	logged, err := newLoggedDeployment(o, dir)
	if err != nil {
		return err
	}
	return measureOLTP(ctx, o, w, []server{replicated{logged}, replicated{plain}})
}

// lagTrial has connections to one gateway, and a binary log reader at another.
type lagTrial struct {
	cluster *deployment
	db      *sql.DB
	events  *replication.BinlogStreamer
	nextID  int
}

// measureLogLag prints how long after their commit small and large transactions reach a reader of the binary log.
func measureLogLag(ctx context.Context, o *options, w io.Writer, dir string) (err error) {
	d, err := newLoggedDeployment(o, dir)
	if err != nil {
		return err
	}
	d.addGateway()
	if err := (replicated{d}).start(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	t := &lagTrial{cluster: d}
	if t.db, err = connect(ctx, d); err != nil {
		return err
	}
	defer t.db.Close()
	t.db.SetMaxIdleConns(lagWriters)
	_, err = t.db.ExecContext(ctx, "CREATE DATABASE log; CREATE TABLE log.small (id INT PRIMARY KEY, c CHAR(32));"+
		"CREATE TABLE log.large (id INT PRIMARY KEY, a INT, b CHAR(32), c CHAR(40), KEY (a))")
	if err != nil {
		return err
	}
	syncer := replication.NewBinlogSyncer(replication.BinlogSyncerConfig{
		ServerID: 2, Host: "127.0.0.1", Port: uint16(d.gateways[0].port()), User: "root", DisableRetrySync: true,
		Logger: slog.New(slog.DiscardHandler), RowsEventDecodeFunc: decodeSmallRows,
	})
	defer syncer.Close()
	var at mysql.Position
	var unused string
	if err := t.db.QueryRowContext(ctx, "SHOW BINARY LOG STATUS").Scan(&at.Name, &at.Pos, &unused, &unused, &unused); err != nil {
		return err
	}
	if t.events, err = syncer.StartSync(at); err != nil {
		return err
	}
	if err := t.reportRates(ctx, w, o.oltp.length); err != nil {
		return err
	}
	if err := t.reportLarge(ctx, w, o.bulkRows); err != nil {
		return err
	}
	fmt.Fprintln(w, "\nAfter the large transactions:")
	return t.reportRates(ctx, w, o.oltp.length)
}

// decodeSmallRows skips the rows of the large table, so that the reader does not limit the delivery.
func decodeSmallRows(e *replication.RowsEvent, data []byte) error {
	at, err := e.DecodeHeader(data)
	if err != nil || string(e.Table.Table) != "small" {
		return err
	}
	return e.DecodeData(at, data)
}

func (t *lagTrial) reportRates(ctx context.Context, w io.Writer, length time.Duration) error {
	fmt.Fprintln(w, "\n| commits a second | reached | delay: p50 | p99 | maximum |\n| ---: | ---: | ---: | ---: | ---: |")
	for _, rate := range commitRates {
		delays, reached, err := t.commitAt(ctx, rate, int(float64(rate)*length.Seconds()))
		if err != nil {
			return fmt.Errorf("%d commits a second: %w", rate, err)
		}
		fmt.Fprintf(w, "| %d | %.0f | %s | %s | %s |\n", rate, reached,
			seconds(quantile(delays, 0.5)), seconds(quantile(delays, 0.99)), seconds(slices.Max(delays)))
	}
	return nil
}

// commitAt inserts n rows at a rate. It returns the time from each acknowledgement to the row's event, and the rate reached.
func (t *lagTrial) commitAt(ctx context.Context, rate, n int) (delays []time.Duration, reached float64, err error) {
	first, begin := t.nextID, time.Now()
	t.nextID += n
	ctx, cancel := context.WithTimeout(ctx, time.Duration(n/rate)*time.Second+runMax)
	defer cancel()
	acknowledged, received := make([]time.Duration, n), make([]time.Duration, n)
	g, ctx := errgroup.WithContext(ctx)
	var taken atomic.Int64
	for range lagWriters {
		g.Go(func() error {
			for i := int(taken.Add(1)) - 1; i < n; i = int(taken.Add(1)) - 1 {
				time.Sleep(time.Duration(i)*time.Second/time.Duration(rate) - time.Since(begin))
				insert := fmt.Sprintf("INSERT INTO log.small VALUES (%d, MD5(%[1]d))", first+i)
				if _, err := t.db.ExecContext(ctx, insert); err != nil {
					return err
				}
				acknowledged[i] = time.Since(begin)
			}
			return nil
		})
	}
	g.Go(func() error {
		return t.receive(ctx, n, func(row []any) { received[int(row[0].(int32))-first] = time.Since(begin) })
	})
	if err := g.Wait(); err != nil {
		return nil, 0, err
	}
	for i := range n {
		delays = append(delays, received[i]-acknowledged[i])
	}
	return delays, float64(n) / slices.Max(acknowledged).Seconds(), nil
}

// receive reads the events of n transactions, and passes the rows of the small table to each.
func (t *lagTrial) receive(ctx context.Context, n int, each func(row []any)) error {
	for n > 0 {
		e, err := t.events.GetEvent(ctx)
		if err != nil {
			return err
		}
		switch e := e.Event.(type) {
		case *replication.XIDEvent:
			n--
		case *replication.RowsEvent:
			for _, row := range e.Rows {
				each(row)
			}
		}
	}
	return nil
}

func (t *lagTrial) reportLarge(ctx context.Context, w io.Writer, rows int) error {
	if rows == 0 {
		rows = lagRowsDefault
	}
	if rows > lagRowsMax {
		return fmt.Errorf("-bulk must be at most %d with -log-bin", lagRowsMax)
	}
	fmt.Fprintf(w, "\n| %d rows: seconds (CPU seconds) | statement | from its end to the last event | ratio |\n"+
		"| --- | ---: | ---: | ---: |\n", rows)
	for _, step := range []bulkStep{
		{name: "INSERT ... SELECT", text: fmt.Sprintf("INSERT INTO log.large "+
			"WITH RECURSIVE s (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM s WHERE n < 215) "+
			"SELECT n, n * 7919 %% 1000003, MD5(n), CONCAT('éя天', LEFT(SHA1(n), 32)) "+
			"FROM (SELECT (x.n * 216 + y.n) * 216 + z.n AS n FROM s x, s y, s z) numbers "+
			"WHERE n < %d", rows)},
		{name: "UPDATE of a plain column", text: "UPDATE log.large SET b = MD5(b)"},
		{name: "UPDATE of an indexed column", text: "UPDATE log.large SET a = a + 1"},
		{name: "DELETE", text: "DELETE FROM log.large WHERE id >= 0"},
	} {
		ran, err := t.measure(func() error { _, err := t.db.ExecContext(ctx, step.text); return err })
		if err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
		limited, cancel := context.WithTimeout(ctx, 10*ran.elapsed+runMax)
		delay, err := t.measure(func() error { return t.receive(limited, 1, func([]any) {}) })
		cancel()
		if err != nil {
			return fmt.Errorf("events of %s: %w", step.name, err)
		}
		fmt.Fprintf(w, "| %s | %.1f (%.1f) | %.1f (%.1f) | %.2f |\n", step.name, ran.elapsed.Seconds(), ran.cpu.Seconds(),
			delay.elapsed.Seconds(), delay.cpu.Seconds(), delay.elapsed.Seconds()/ran.elapsed.Seconds())
	}
	return nil
}

// measure returns the duration of do, and the CPU time of the cluster meanwhile.
func (t *lagTrial) measure(do func() error) (bulkFigure, error) {
	before, err := t.cluster.cpu()
	if err != nil {
		return bulkFigure{}, err
	}
	begin := time.Now()
	if err := do(); err != nil {
		return bulkFigure{}, err
	}
	elapsed := time.Since(begin)
	after, err := t.cluster.cpu()
	return bulkFigure{elapsed: elapsed, cpu: after - before}, err
}
