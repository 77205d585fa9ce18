package main

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

// This file has the tables and transactions of an application with many tenants, for -capacity and -resize.

const (
	tenantCount, tenantRows = 900, 100
	tenantsPerRegion        = 50
)

// tenantWorkload is a transaction. In its statements, {t} is one random tenant, {any} is another at each place, and {k} is a row.
type tenantWorkload struct {
	name       string
	tables     []string // that it needs; they have the columns tenant, id, n and note
	statements []string
}

var (
	tenantWrite = tenantWorkload{"tenant write", []string{"accounts", "stock", "orders"}, []string{
		"BEGIN",
		"UPDATE accounts SET n = n + 1 WHERE tenant = {t} AND id = {k}",
		"UPDATE stock SET n = n + 1 WHERE tenant = {t} AND id = {k}",
		"UPDATE orders SET n = n + 1 WHERE tenant = {t} AND id = {k}",
		"COMMIT",
	}}
	tenantRead = tenantWorkload{name: "tenant read", statements: []string{
		"BEGIN",
		"SELECT n FROM accounts WHERE tenant = {t} AND id = {k}",
		"SELECT SUM(n) FROM stock WHERE tenant = {t}",
		"SELECT * FROM orders WHERE tenant = {t} ORDER BY id DESC LIMIT 5",
		"COMMIT",
	}}
	tenantLookup = tenantWorkload{name: "point read", statements: []string{"SELECT n FROM accounts WHERE tenant = {t} AND id = {k}"}}
	appendRows   = tenantWorkload{name: "append", statements: []string{"INSERT INTO events (tenant, n) VALUES ({t}, {k})"}}
	// randomWrite has no structure that colocation could find.
	randomWrite = tenantWorkload{"random write", []string{"first", "second", "third"}, []string{
		"BEGIN",
		"UPDATE first SET n = n + 1 WHERE tenant = {any} AND id = {k}",
		"UPDATE second SET n = n + 1 WHERE tenant = {any} AND id = {k}",
		"UPDATE third SET n = n + 1 WHERE tenant = {any} AND id = {k}",
		"COMMIT",
	}}
)

// createTables creates, fills and splits the workload's tables.
func (w *tenantWorkload) createTables(ctx context.Context, s *deployedEngine) error {
	const batch = 10_000
	var points []string
	for t := 0; t < tenantCount; t += tenantsPerRegion {
		points = append(points, fmt.Sprintf("(%d)", t))
	}
	statements := []string{
		fmt.Sprint("SET cte_max_recursion_depth = ", batch),
		"CREATE TABLE IF NOT EXISTS events (id BIGINT AUTO_INCREMENT PRIMARY KEY, tenant INT, n INT)",
	}
	for _, table := range w.tables {
		statements = append(statements, "CREATE TABLE "+table+" (tenant INT, id INT, n INT, note VARCHAR(40), PRIMARY KEY (tenant, id))")
		for first := 0; first < tenantCount*tenantRows; first += batch {
			statements = append(statements, fmt.Sprintf(
				"INSERT INTO %s WITH RECURSIVE r (i) AS (SELECT %d UNION ALL SELECT i + 1 FROM r WHERE i < %d) "+
					"SELECT i DIV %d, i %% %[4]d, 0, CONCAT('Счёт ', MD5(i)) FROM r", table, first, first+batch-1, tenantRows))
		}
		statements = append(statements, "SPLIT TABLE "+table+" BY "+strings.Join(points, ", "))
	}
	for _, statement := range statements {
		if _, err := s.conn.ExecContext(ctx, statement); err != nil {
			return err
		}
	}
	return s.cluster.awaitReplicas(ctx)
}

// runOnce runs one transaction.
func (w *tenantWorkload) runOnce(ctx context.Context, conn *sql.Conn) error {
	tenant, row := strconv.Itoa(rand.N(tenantCount)), strconv.Itoa(rand.N(tenantRows))
	for _, statement := range w.statements {
		for place, value := range map[string]string{"{t}": tenant, "{k}": row, "{any}": strconv.Itoa(rand.N(tenantCount))} {
			statement = strings.ReplaceAll(statement, place, value)
		}
		if _, err := conn.ExecContext(ctx, statement); err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}

// checkWrites fails unless each of the workload's tables has the effects of exactly so many transactions.
func (w *tenantWorkload) checkWrites(ctx context.Context, s *deployedEngine, transactions int64) error {
	for _, table := range w.tables {
		var sum int64
		if err := s.conn.QueryRowContext(ctx, "SELECT SUM(n) FROM "+table).Scan(&sum); err != nil {
			return err
		}
		if sum != transactions {
			return fmt.Errorf("%s has the changes of %d transactions, but %d have committed", table, sum, transactions)
		}
	}
	return nil
}

// eachClient calls client concurrently with perNode connections to each of the ports. The first error cancels the others.
func eachClient(
	ctx context.Context, ports []int, database string, perNode int, client func(context.Context, *sql.Conn) error,
) error {
	clients, ctx := errgroup.WithContext(ctx)
	for _, port := range ports {
		db, err := sql.Open("mysql", fmt.Sprintf("root@tcp(127.0.0.1:%d)/%s?readTimeout=%s", port, database, time.Minute))
		if err != nil {
			return err
		}
		defer db.Close()
		for range perNode {
			clients.Go(func() error {
				conn, err := db.Conn(ctx)
				if err != nil {
					return err
				}
				defer conn.Close()
				return client(ctx, conn)
			})
		}
	}
	return clients.Wait()
}
