package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"log"
	"path/filepath"
	"time"
)

// bulkStep is one statement of -bulk. A query runs right after the write before it.
type bulkStep struct {
	name, text string
	query      bool
}

const bulkScan = "SELECT CONCAT(COUNT(*), ' ', COALESCE(SUM(a), 0), ' ', COALESCE(SUM(LENGTH(c)), 0)) FROM t"

var bulkSteps = []bulkStep{
	{name: "INSERT ... SELECT", text: "INSERT INTO t SELECT n * 2654435761 % 4294967296, n * 7919 % 1000003, MD5(n), " +
		"CONCAT(ELT(1 + n % 4, 'note', 'café', 'фото', '天気'), SHA1(n)) FROM source"},
	{name: "scan after it", text: bulkScan, query: true},
	{name: "UPDATE of an indexed column", text: "UPDATE t SET a = a + 1"},
	{name: "scan after it", text: bulkScan, query: true},
	{name: "DELETE of half the rows", text: "DELETE FROM t WHERE id % 2 = 0"},
	{name: "scan after it", text: bulkScan, query: true},
	{name: "UPDATE of a plain column", text: "UPDATE t SET c = CONCAT(c, 'x')"},
	{name: "DELETE of all rows right after it", text: "DELETE FROM t WHERE a >= 0"},
	{name: "scan after it", text: bulkScan, query: true},
}

// bulkFigure is the outcome of a step on one server. cpu is that of all its processes, and includes the background work that
// follows a query.
type bulkFigure struct {
	elapsed, cpu time.Duration
	result       string
}

// measureBulk runs large transactions on a table with a random key and two indexes, and compares the servers' results.
func measureBulk(ctx context.Context, o *options, w io.Writer, dir string) error {
	d, err := newDeployment(o, o.topology, dir)
	if err != nil {
		return err
	}
	servers := []server{replicated{d}}
	if peer := newMariaDB(o.mariadbd, filepath.Join(dir, "mariadb"), o.mariadbPortAt(0)); peer != nil {
		servers = append(servers, peer)
	}
	if peer := newGalera(o, dir); peer != nil && o.topology != playground {
		servers = append(servers, peer)
	}
	all := make([][]bulkFigure, len(servers))
	head, rule := fmt.Sprintf("| %d rows |", o.bulkRows), "| --- |"
	for i, s := range servers {
		log.Printf("%s: large transactions", s.name())
		if all[i], err = runBulk(ctx, s, o.bulkRows); err != nil {
			return fmt.Errorf("%s: %w", s.name(), err)
		}
		head, rule = head+" "+s.name()+", s | CPU, s |", rule+" ---: | ---: |"
	}
	table := head + "\n" + rule + "\n"
	for n, step := range bulkSteps {
		table += "| " + step.name + " |"
		for i, figures := range all {
			if got, want := figures[n].result, all[0][n].result; got != want {
				return fmt.Errorf("%s: %s returns %q, and %s %q", step.text, servers[i].name(), got, servers[0].name(), want)
			}
			table += fmt.Sprintf(" %.2f | %.2f |", figures[n].elapsed.Seconds(), figures[n].cpu.Seconds())
		}
		table += "\n"
	}
	_, err = io.WriteString(w, table)
	return err
}

func runBulk(ctx context.Context, s server, rows int) (figures []bulkFigure, err error) {
	if err := s.start(); err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, s.stop()) }()
	db, err := connect(ctx, s)
	if err != nil {
		return nil, err
	}
	defer db.Close()
	conn, err := db.Conn(ctx)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	setup := []string{
		"CREATE DATABASE large CHARACTER SET utf8mb4", "USE large",
		"CREATE TABLE source (n BIGINT PRIMARY KEY)", "INSERT INTO source VALUES (1)",
		"CREATE TABLE t (id BIGINT PRIMARY KEY, a INT, b CHAR(32), c VARCHAR(100), KEY (a), KEY (b))",
	}
	for have := 1; have < rows; have *= 2 {
		setup = append(setup, fmt.Sprintf("INSERT INTO source SELECT n + %d FROM source WHERE n <= %d", have, rows-have))
	}
	for _, text := range setup {
		if _, err := conn.ExecContext(ctx, text); err != nil {
			return nil, fmt.Errorf("%s: %w", text, err)
		}
	}
	before, err := idleCPU(s)
	if err != nil {
		return nil, err
	}
	for _, step := range bulkSteps {
		f, after, err := step.run(ctx, s, conn)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", step.text, err)
		}
		f.cpu, before = after-before, after
		figures = append(figures, f)
	}
	return figures, nil
}

// run executes the step and returns the server's CPU time at its end.
func (step bulkStep) run(ctx context.Context, s server, conn *sql.Conn) (f bulkFigure, cpu time.Duration, err error) {
	begin := time.Now()
	if step.query {
		if err := conn.QueryRowContext(ctx, step.text).Scan(&f.result); err != nil {
			return f, 0, err
		}
		f.elapsed = time.Since(begin)
		cpu, err = idleCPU(s)
		return f, cpu, err
	}
	res, err := conn.ExecContext(ctx, step.text)
	if err != nil {
		return f, 0, err
	}
	f.elapsed = time.Since(begin)
	affected, err := res.RowsAffected()
	if err != nil {
		return f, 0, err
	}
	f.result = fmt.Sprint(affected)
	cpu, err = s.cpu()
	return f, cpu, err
}

// idleCPU waits until a server's background work has ended, or for a minute, and returns its CPU time.
func idleCPU(s server) (time.Duration, error) {
	const window, idleShare = time.Second, 5
	before, err := s.cpu()
	for begin := time.Now(); err == nil; {
		time.Sleep(window)
		var after time.Duration
		if after, err = s.cpu(); after-before < window/idleShare || time.Since(begin) > time.Minute {
			return after, err
		}
		before = after
	}
	return 0, err
}
