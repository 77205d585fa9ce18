package main

import (
	"bytes"
	"context"
	"database/sql"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"
)

// tpcc is the TPC-C suite, run by go-tpc.
var tpcc = suite{size: "warehouses", unit: "new orders/s", prepare: prepareTPCC, run: runTPCC, check: checkTPCC,
	splits: splitTPCC, names: []string{"tpcc", tpccSerializable}}

// tpccSerializable is the workload that runs TPC-C at the isolation level SERIALIZABLE.
const tpccSerializable = "serializable"

// tpccArgs turns TLS off. go-tpc uses it if a server offers it, which Scree does by default and its peers here do not.
func tpccArgs(s server, warehouses, threads int, do string, more ...string) []string {
	return append([]string{"tpcc", do, "-H", "127.0.0.1", "-P", strconv.Itoa(s.port()), "-U", "root", "-D", "oltp",
		"--conn-params", "tls=false", "--warehouses", strconv.Itoa(warehouses), "-T", strconv.Itoa(threads)}, more...)
}

// prepareTPCC makes go-tpc create the tables and write their rows to CSV files, and loads those with LOAD DATA. go-tpc's own INSERT
// statements take minutes.
func prepareTPCC(ctx context.Context, o *options, s server, warehouses int) error {
	return loadTPCC(ctx, o, s, warehouses, nil)
}

// loadTPCC is prepareTPCC with statements that run while the tables are empty.
func loadTPCC(ctx context.Context, o *options, s server, warehouses int, beforeLoad []string) error {
	dir, err := os.MkdirTemp("", "scree-bench-tpcc-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if _, err := command(ctx, time.Duration(warehouses)*runMax, o.goTPC,
		tpccArgs(s, warehouses, 1, "prepare", "--output-type", "csv", "--output-dir", dir)...); err != nil {
		return err
	}
	files, err := filepath.Glob(filepath.Join(dir, "oltp.*.csv"))
	if err != nil {
		return err
	}
	db, err := sql.Open("mysql", s.dsn())
	if err != nil {
		return err
	}
	defer db.Close()
	for _, statement := range beforeLoad {
		if _, err := db.ExecContext(ctx, statement); err != nil {
			return err
		}
	}
	for _, file := range files {
		mysql.RegisterLocalFile(file)
		table := strings.Split(filepath.Base(file), ".")[1]
		_, err := db.ExecContext(ctx, fmt.Sprintf("LOAD DATA LOCAL INFILE '%s' INTO TABLE oltp.%s FIELDS TERMINATED BY ',' "+
			"OPTIONALLY ENCLOSED BY '\"'", file, table))
		mysql.DeregisterLocalFile(file)
		if err != nil {
			return fmt.Errorf("load %s: %w", table, err)
		}
	}
	return nil
}

func splitTPCC(warehouses int) (statements []string) {
	var keys []string
	for w := range warehouses {
		keys = append(keys, fmt.Sprintf("(%d)", w+1))
	}
	for _, table := range []string{"warehouse", "district", "customer", "new_order", "orders", "order_line", "stock"} {
		statements = append(statements, "SPLIT TABLE oltp."+table+" BY "+strings.Join(keys, ", "))
	}
	return append(statements, "SPLIT TABLE oltp.item BY (1), (50000)")
}

const newOrderFigures = ` NEW_ORDER - .*Count: ([0-9]+), TPM: ([0-9.]+), .* 99th\(ms\): ([0-9.]+),`

var (
	tpccResult   = regexp.MustCompile(`\[Summary\]` + newOrderFigures)
	tpccInterval = regexp.MustCompile(`\[Current\]` + newOrderFigures)
)

// failed marks a failed transaction or check in go-tpc's output. The exit status does not reflect failures.
var failed = []byte(" failed, err ")

// runTPCC runs TPC-C without think time and returns the measurements of its new-order transactions. Failed transactions, such as
// deadlock victims, are not retried.
func runTPCC(ctx context.Context, o *options, s server, warehouses, connections int, name string) (r result, err error) {
	args := tpccArgs(s, warehouses, connections, "run", "--ignore-error", "--time", o.oltp.length.String())
	if name == tpccSerializable {
		args = append(args, "--isolation", strconv.Itoa(int(sql.LevelSerializable)))
	}
	args[slices.Index(args, "-P")+1] = o.oltp.clientPorts(s)
	out, err := command(ctx, o.oltp.length+runMax, o.goTPC, args...)
	if err != nil {
		return r, err
	}
	if n := bytes.Count(out, failed); n > 0 {
		at := bytes.Index(out, failed) + len(failed)
		first, _, _ := bytes.Cut(out[at:], []byte("\n"))
		log.Printf("%s: %d transactions of TPC-C failed, the first with %s", s.name(), n, first)
	}
	err = find(tpccResult, out, &r.transactions, &r.rate, &r.p99)
	r.rate /= 60
	return r, err
}

// checkTPCC runs the consistency checks of TPC-C.
func checkTPCC(ctx context.Context, o *options, s server, warehouses int) error {
	out, err := command(ctx, runMax, o.goTPC, tpccArgs(s, warehouses, 1, "check")...)
	if err == nil && bytes.Contains(out, failed) {
		err = fmt.Errorf("%s is not consistent: %s", s.name(), tail(out))
	}
	return err
}
