package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"sync"
	"time"
)

const (
	// queueBacklog is the number of jobs that wait at the start. Producers and consumers have the same rate, so it stays.
	queueBacklog = 1000
	// queueConnections is the number of producers of a queue, and that of its consumers.
	queueConnections = 8
)

// jobQueue is a table of jobs with its producers and consumers. Jobs have the IDs 0, 1, 2 and so on.
type jobQueue struct {
	name, table        string
	producer, consumer writer
	pools              []*sql.DB

	mu   sync.Mutex
	seen []bool // by ID
}

// newJobQueues returns two queues that share a rate: one is read by its primary key, the other through an index.
func newJobQueues(rate int) []*jobQueue {
	queue := func(name, choice string, rate int) *jobQueue {
		q := &jobQueue{name: "by " + name, table: "oltp.jobs_by_" + name}
		q.producer.rate, q.consumer.rate = rate, rate
		q.producer.statement = func(n int) string { return "INSERT INTO " + q.table + " VALUES " + numbered(jobRow, queueBacklog+n) }
		q.consumer.statement = func(int) string {
			return "SELECT id FROM " + q.table + " " + choice + " LIMIT 1 FOR UPDATE SKIP LOCKED"
		}
		return q
	}
	return []*jobQueue{
		queue("id", "ORDER BY id", rate/2),
		queue("index", "WHERE queue = 'default' AND due <= NOW(6) ORDER BY due", rate-rate/2),
	}
}

const jobRow = "(#, 'default', NOW(6), CONCAT(SHA2(#, 256), MD5(#)))"

func (q *jobQueue) create(ctx context.Context, db *sql.DB) error {
	_, err := db.ExecContext(ctx, "CREATE TABLE "+q.table+" (id BIGINT PRIMARY KEY, queue VARCHAR(20) NOT NULL, "+
		"due TIMESTAMP(6) NOT NULL, payload VARCHAR(200), KEY (queue, due)); "+
		"INSERT INTO "+q.table+" VALUES "+listed(queueBacklog, ", ", jobRow))
	return err
}

// start spreads the producers and consumers over the ports.
func (q *jobQueue) start(ctx context.Context, ports []int) error {
	for _, port := range ports {
		db, err := sql.Open("mysql", fmt.Sprintf("root@tcp(127.0.0.1:%d)/?readTimeout=%s", port, runMax))
		if err != nil {
			return err
		}
		db.SetMaxIdleConns(2 * queueConnections)
		q.pools = append(q.pools, db)
	}
	var producers, consumers []connection
	for i := range queueConnections {
		db := q.pools[i%len(q.pools)]
		producers = append(producers, func(ctx context.Context, text string) error {
			_, err := db.ExecContext(ctx, text)
			return err
		})
		consumers = append(consumers, func(ctx context.Context, text string) error {
			for {
				if err := q.consume(ctx, db, text); !errors.Is(err, sql.ErrNoRows) {
					return err
				}
				if q.failed() { // or stopping
					return nil
				}
				time.Sleep(10 * time.Millisecond)
			}
		})
	}
	q.producer.start(ctx, producers)
	q.consumer.start(ctx, consumers)
	return nil
}

// consume deletes the job that query locks. It returns sql.ErrNoRows if there is none.
func (q *jobQueue) consume(ctx context.Context, db *sql.DB, query string) error {
	tx, err := db.BeginTx(ctx, nil)
	if err != nil {
		return err
	}
	defer func() { _ = tx.Rollback() }() // fails after the commit
	var id int
	if err := tx.QueryRowContext(ctx, query).Scan(&id); err != nil {
		return err
	}
	res, err := tx.ExecContext(ctx, fmt.Sprintf("DELETE FROM %s WHERE id = %d", q.table, id))
	if err != nil {
		return err
	}
	if n, err := res.RowsAffected(); err != nil || n != 1 {
		return errors.Join(err, fmt.Errorf("deleting the locked job %d affected %d rows", id, n))
	}
	if err := tx.Commit(); err != nil {
		return err
	}
	return q.record(id)
}

// record notes that a job was taken, or remains at the end.
func (q *jobQueue) record(id int) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if id < 0 || id >= queueBacklog+int(q.producer.started.Load()) {
		return fmt.Errorf("job %d of %s was never produced", id, q.table)
	}
	for len(q.seen) <= id {
		q.seen = append(q.seen, false)
	}
	if q.seen[id] {
		return fmt.Errorf("job %d of %s appears again after it was taken", id, q.table)
	}
	q.seen[id] = true
	return nil
}

// failed reports whether a producer or a consumer has failed, or stop was called.
func (q *jobQueue) failed() bool { return q.producer.stopping.Load() || q.consumer.stopping.Load() }

func (q *jobQueue) stop() error {
	err := errors.Join(q.consumer.stop(), q.producer.stop())
	for _, db := range q.pools {
		err = errors.Join(err, db.Close())
	}
	return err
}

// check verifies after stop that each job was taken once or is still in the table.
func (q *jobQueue) check(ctx context.Context, db *sql.DB) error {
	rows, err := db.QueryContext(ctx, "SELECT id FROM "+q.table)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var id int
		if err := rows.Scan(&id); err != nil {
			return err
		}
		if err := q.record(id); err != nil {
			return err
		}
	}
	if err := rows.Err(); err != nil {
		return err
	}
	return q.checkComplete()
}

func (q *jobQueue) checkComplete() error {
	for id := range queueBacklog + int(q.producer.done.Load()) {
		if id >= len(q.seen) || !q.seen[id] {
			return fmt.Errorf("job %d of %s is lost", id, q.table)
		}
	}
	return nil
}
