package main

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// beyondOptions are the flags of the run with more data than memory.
type beyondOptions struct {
	rows, memoryMiB int
}

func (o *beyondOptions) register(fs *flag.FlagSet) {
	fs.IntVar(&o.rows, "beyond-memory", 0, "run transactions on four tables of this many rows each; 2000000 are 2 GB in all")
	fs.IntVar(&o.memoryMiB, "memory-mib", 512, "for -beyond-memory: Scree's memory-limit and MariaDB's buffer pool")
}

// measureBeyondMemory runs the stages of sparseTables on one server after the other, and prints what each operation costs.
func measureBeyondMemory(ctx context.Context, o *options, w io.Writer, dir string) error {
	d, err := newDeployment(o, playground, dir, "--memory-limit", fmt.Sprintf("%dMiB", o.beyond.memoryMiB))
	if err != nil {
		return err
	}
	runs := []*beyondRun{{server: d.process, dir: d.dir, metrics: d.metricsURL(d.storeStatusAddresses()[0])}}
	peerDir := filepath.Join(dir, "mariadb")
	if peer := newMariaDB(o.mariadbd, peerDir, o.mariadbPortAt(0)); peer != nil {
		peer.args = append(peer.args, fmt.Sprintf("--innodb-buffer-pool-size=%dM", o.beyond.memoryMiB), "--innodb-log-file-size=512M")
		runs = append(runs, &beyondRun{server: peer, dir: peerDir})
	}
	for _, r := range runs {
		if err := r.run(ctx, o.beyond.rows); err != nil {
			return fmt.Errorf("%s: %w", r.name(), err)
		}
	}
	title := fmt.Sprintf("%d × %d rows in %d MiB", sparseTableCount, o.beyond.rows, o.beyond.memoryMiB)
	_, err = io.WriteString(w, beyondCostsTable(title, runs)+"\n"+beyondSizesTable(runs))
	return err
}

// beyondRun is the run of one server.
type beyondRun struct {
	server
	dir     string
	metrics string // URL; empty for MariaDB
	db      *sql.DB
	costs   []beyondCosts
	sizes   []beyondSize
}

// beyondCosts has the costs of one operation of a stage. depth and stalls are those of the whole stage.
type beyondCosts struct {
	name                                          string
	cpuMicros, readKiB, writtenKiB, depth, stalls float64
}

type beyondSize struct {
	name  string
	bytes int64
}

// beyondCostsTable has the costs of the first run, which is Scree's, beside those of the others.
func beyondCostsTable(title string, runs []*beyondRun) string {
	var t table
	head := []string{title, "CPU, µs", "read, KiB", "written, KiB", "tables to search", "write stalls"}
	for _, peer := range runs[1:] {
		head = append(head, "CPU to "+peer.name(), peer.name()+" reads, KiB", "writes, KiB")
	}
	t.head(head...)
	for i, c := range runs[0].costs {
		cells := []string{
			c.name, fixed(c.cpuMicros, 0), fixed(c.readKiB, 1), fixed(c.writtenKiB, 1), fixed(c.depth, 0), fixed(c.stalls, 0),
		}
		for _, peer := range runs[1:] {
			other := peer.costs[i]
			cells = append(cells, fixed(c.cpuMicros/other.cpuMicros, 2), fixed(other.readKiB, 1), fixed(other.writtenKiB, 1))
		}
		t.line(cells...)
	}
	return t.String()
}

func beyondSizesTable(runs []*beyondRun) string {
	var t table
	head := []string{"MiB"}
	for _, r := range runs {
		head = append(head, r.name())
	}
	t.head(head...)
	for i, own := range runs[0].sizes {
		cells := []string{own.name}
		for _, r := range runs {
			cells = append(cells, fmt.Sprint(r.sizes[i].bytes>>20))
		}
		t.line(cells...)
	}
	return t.String()
}

func (r *beyondRun) run(ctx context.Context, rows int) (err error) {
	if err := r.start(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.stop(), os.RemoveAll(r.dir)) }()
	if r.db, err = connect(ctx, r.server); err != nil {
		return err
	}
	defer r.db.Close()
	t := &sparseTables{db: r.db, rows: rows}
	reads, writes, inserts := rows/20, rows/64, rows/64
	for _, step := range []func() error{
		func() error {
			return r.stage(ctx, "loaded row", sparseTableCount*rows, func() error { return t.load(ctx) })
		},
		func() error { return r.noteSpace("after the load") },
		func() error { return t.run(ctx, reads/2, t.pointRead) },
		func() error {
			return r.stage(ctx, "point read", reads, func() error { return t.run(ctx, reads, t.pointRead) })
		},
		func() error { return t.run(ctx, writes/3, t.writeOnly) },
		func() error {
			return r.stage(ctx, "write_only", writes, func() error { return t.run(ctx, writes, t.writeOnly) })
		},
		func() error { return errors.Join(t.addIndex(ctx), r.settle()) },
		func() error {
			return r.stage(ctx, "inserted row", inserts*insertedRows, func() error { return t.run(ctx, inserts, t.insert) })
		},
		func() error {
			return r.stage(ctx, "later point read", reads, func() error { return t.run(ctx, reads, t.pointRead) })
		},
		func() error { return r.noteSpace("at the end") },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	peak, err := peakMemory(r.pid())
	r.sizes = append(r.sizes, beyondSize{"peak memory", peak})
	return err
}

// stage notes the costs of each of the n operations of work, including the compactions that follow.
func (r *beyondRun) stage(ctx context.Context, name string, n int, work func() error) error {
	before, err := r.counters(ctx)
	if err == nil {
		err = work()
	}
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	busy, err := r.counters(ctx)
	if err := errors.Join(err, r.settle()); err != nil {
		return err
	}
	after, err := r.counters(ctx)
	if err != nil {
		return err
	}
	kib := func(bytes float64) float64 { return bytes / 1024 / float64(n) }
	costs := beyondCosts{
		name: name, cpuMicros: float64((after.cpu - before.cpu).Microseconds()) / float64(n),
		readKiB: kib(after.read - before.read), writtenKiB: kib(after.written - before.written),
		depth: busy.depth, stalls: after.stalls - before.stalls,
	}
	log.Printf("%s: %+v", r.name(), costs)
	r.costs = append(r.costs, costs)
	return nil
}

// beyondCounters are cumulative, except for depth. read counts all bytes from files, because the page cache of a machine that is as
// small as the memory limit would not have them. written counts those that are sent to the disk.
type beyondCounters struct {
	cpu                          time.Duration
	read, written, stalls, depth float64
}

func (r *beyondRun) counters(ctx context.Context) (c beyondCounters, err error) {
	var errs [5]error
	c.cpu, errs[0] = r.cpu()
	c.written, errs[1] = r.ioCounter("write_bytes:")
	if r.metrics == "" { // asynchronous reads are missing from /proc
		errs[2] = r.db.QueryRowContext(ctx, "SHOW GLOBAL STATUS LIKE 'innodb_data_read'").Scan(new(string), &c.read)
		return c, errors.Join(errs[:]...)
	}
	page, err := httpGet(ctx, r.metrics)
	if err != nil {
		return c, err
	}
	c.read, errs[2] = r.ioCounter("rchar:")
	c.stalls, errs[3] = sumOfLines(page, "scree_engine_write_stalls_total")
	c.depth, errs[4] = sumOfLines(page, `scree_engine_read_amplification{db="kv"`)
	return c, errors.Join(errs[:]...)
}

func (r *beyondRun) ioCounter(name string) (float64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", r.pid()))
	if err != nil {
		return 0, err
	}
	return sumOfLines(string(text), name)
}

// sumOfLines adds the last fields of the lines with a prefix, of which there must be one.
func sumOfLines(text, prefix string) (sum float64, err error) {
	err = fmt.Errorf("no line begins with %s", prefix)
	for line := range strings.Lines(text) {
		if fields := strings.Fields(line); strings.HasPrefix(line, prefix) {
			var n float64
			if n, err = strconv.ParseFloat(fields[len(fields)-1], 64); err != nil {
				return 0, err
			}
			sum += n
		}
	}
	return sum, err
}

// settle waits until the server writes less than 1 MiB in five seconds, for two minutes at most.
func (r *beyondRun) settle() error {
	const window, windows, quietBytes = 5 * time.Second, 24, 1 << 20
	before, err := r.ioCounter("write_bytes:")
	for i := 0; i < windows && err == nil; i++ {
		time.Sleep(window)
		var after float64
		if after, err = r.ioCounter("write_bytes:"); after-before < quietBytes {
			break
		}
		before = after
	}
	return err
}

// noteSpace notes the size of the data directory, without files of a fixed size.
func (r *beyondRun) noteSpace(when string) error {
	var u processUsage
	err := filepath.WalkDir(r.dir, func(path string, entry os.DirEntry, err error) error {
		switch name := filepath.Base(path); {
		case name == "pd":
			return filepath.SkipDir
		case strings.HasPrefix(name, "space_placeholder_file"), strings.HasPrefix(name, "ib_logfile"):
			return nil
		}
		return u.addFile(path, entry, err)
	})
	r.sizes = append(r.sizes, beyondSize{"disk " + when, u.disk}, beyondSize{"of that, columnar", u.columnar})
	return err
}
