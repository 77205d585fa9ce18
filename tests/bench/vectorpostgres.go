package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/scree-db/scree/tests/lib/launch"
)

// pgvector is PostgreSQL with an HNSW index of default parameters. It uses no parallel workers, so the CPU time of a session is
// that of its backend. Autovacuum is off: its repair of the graph would run beside the queries of both servers.
type pgvector struct {
	set            *vectorSet
	server         *process
	reader, writer *postgresConn
	backend        int // process ID of the reader
}

// startPgvector starts the server whose programs are in bin.
func startPgvector(bin, dir string, set *vectorSet) (*pgvector, error) {
	const unprivileged = 65534
	command := func(name string, args ...string) []string {
		args = append([]string{filepath.Join(bin, name), "-D", dir}, args...)
		if os.Geteuid() != 0 {
			return args
		}
		id := strconv.Itoa(unprivileged) // PostgreSQL refuses to run as root
		return append([]string{"setpriv", "--reuid", id, "--regid", id, "--clear-groups", "--pdeathsig", "keep"}, args...)
	}
	if err := os.Mkdir(dir, 0o700); err == nil {
		if os.Geteuid() == 0 {
			err = os.Chown(dir, unprivileged, unprivileged)
		}
		args := command("initdb", "-U", "postgres", "-A", "trust", "--no-locale")
		if out, failed := exec.Command(args[0], args[1:]...).CombinedOutput(); failed != nil || err != nil {
			return nil, fmt.Errorf("initdb: %w: %s", errors.Join(err, failed), out)
		}
	} else if !errors.Is(err, fs.ErrExist) {
		return nil, err
	}
	port := freePort()
	args := command("postgres", "-h", "127.0.0.1", "-p", strconv.Itoa(port), "-k", "", "--shared_buffers=1800MB",
		"--maintenance_work_mem=1500MB", "--max_wal_size=256MB", "--max_parallel_workers=0", "--max_parallel_workers_per_gather=0",
		"--max_parallel_maintenance_workers=0", "--jit=off", "--autovacuum=off")
	p := &pgvector{set: set, server: &process{label: "pgvector", binary: args[0], args: args[1:]}}
	if err := p.server.start(); err != nil {
		return nil, err
	}
	if err := p.connect(port); err != nil {
		return nil, errors.Join(err, errors.New(p.server.lastWords()), p.close())
	}
	return p, nil
}

func (p *pgvector) connect(port int) (err error) {
	for begin := time.Now(); p.reader == nil; time.Sleep(100 * time.Millisecond) {
		if p.reader, err = dialPostgres(port); err != nil && time.Since(begin) > launch.Patience {
			return err
		}
	}
	rows, err := p.reader.query("CREATE EXTENSION IF NOT EXISTS vector; SELECT pg_backend_pid()")
	if err != nil {
		return err
	}
	p.backend = rows[0]
	p.writer, err = dialPostgres(port)
	return err
}

func (p *pgvector) close() (err error) {
	for _, c := range []*postgresConn{p.reader, p.writer} {
		if c != nil {
			err = errors.Join(err, c.Close())
		}
	}
	return errors.Join(err, p.server.stop())
}

func (p *pgvector) name() string                { return p.server.label }
func (p *pgvector) cpu() (time.Duration, error) { return processCPU(p.backend) }
func (p *pgvector) efforts() []int {
	return []int{10, 15, 20, 25, 30, 35, 40, 50, 60, 70, 80, 100, 120, 160, 200, 240, 320, 480, 640, 1000}
}

// postgresVector converts a vector to pgvector's binary format.
func postgresVector(v []byte) []byte {
	out := append(make([]byte, 0, 4+len(v)), bigEndian(len(v)/4<<16)...)
	for element := range slices.Chunk(v, 4) {
		out = binary.BigEndian.AppendUint32(out, binary.LittleEndian.Uint32(element))
	}
	return out
}

func (p *pgvector) fields(id int) [][]byte {
	row := p.set.origin(id)
	return [][]byte{bigEndian(id), bigEndian(p.set.tags[row]), postgresVector(p.set.rows[row])}
}

func (p *pgvector) load(context.Context) error {
	class := "vector_l2_ops"
	if p.set.cosine {
		class = "vector_cosine_ops"
	}
	_, err := p.reader.query(fmt.Sprintf("DROP TABLE IF EXISTS items; "+
		"CREATE TABLE items (id INT PRIMARY KEY, tag INT NOT NULL, e VECTOR(%d) STORAGE PLAIN NOT NULL)", p.set.dimensions()))
	if err == nil {
		err = p.reader.copyRows("items", len(p.set.rows), p.fields)
	}
	if err == nil {
		_, err = p.reader.query("CREATE INDEX ON items USING hnsw (e " + class + "); ANALYZE items")
	}
	return err
}

func (p *pgvector) warm(context.Context) error {
	_, err := p.reader.query("CREATE EXTENSION IF NOT EXISTS pg_prewarm; SELECT pg_prewarm('items') + pg_prewarm('items_e_idx')")
	return err
}

func (p *pgvector) searcher(_ context.Context, where string, effort int) (func(query []byte) ([]int, error), error) {
	operator, iterative := "<->", "relaxed_order"
	if p.set.cosine {
		operator = "<=>"
	}
	if where == "" {
		iterative = "off"
	}
	_, err := p.reader.query(fmt.Sprintf("DEALLOCATE ALL; SET hnsw.ef_search = %d; SET hnsw.iterative_scan = %s; "+
		"SET hnsw.max_scan_tuples = %d; SET hnsw.scan_mem_multiplier = 100", effort, iterative, len(p.set.rows)))
	if err == nil {
		err = p.reader.prepare("search", fmt.Sprintf("SELECT id FROM items %s ORDER BY e %s $1 LIMIT %d", where, operator, neighbours))
	}
	return func(query []byte) ([]int, error) { return p.reader.execute("search", postgresVector(query)) }, err
}

func (p *pgvector) mover(context.Context) (move func(id int) error, lastID int, err error) {
	last, err := p.writer.query("SELECT MAX(id) FROM items")
	if err != nil {
		return nil, 0, err
	}
	err = errors.Join(p.writer.prepare("remove", "DELETE FROM items WHERE id = $1"),
		p.writer.prepare("add", "INSERT INTO items VALUES ($1, $2, $3)"))
	return func(id int) error {
		_, err := p.writer.execute("remove", bigEndian(p.set.predecessor(id)))
		if err == nil {
			_, err = p.writer.execute("add", p.fields(id)...)
		}
		return err
	}, last[0], err
}
