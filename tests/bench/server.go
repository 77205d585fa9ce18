package main

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// server is a MySQL-speaking server that the benchmark starts and stops, on loopback ports that were free.
type server interface {
	name() string
	start() error
	stop() error
	// exited is closed when the process has ended, and lastWords are the end of its log.
	exited() <-chan struct{}
	lastWords() string
	pid() int
	// cpu returns the CPU time of all its processes.
	cpu() (time.Duration, error)
	dsn() string
	port() int
}

// process is what servers have in common.
type process struct {
	label   string
	mysql   int
	cmd     *exec.Cmd
	args    []string
	env     []string // added to the environment
	binary  string
	prepare func() error
	logFile string
	ended   chan struct{} // closed after the process's end; err is set before
	err     error
}

func (p *process) name() string { return p.label }
func (p *process) pid() int     { return p.cmd.Process.Pid }
func (p *process) port() int    { return p.mysql }

func (p *process) exited() <-chan struct{} { return p.ended }

func (p *process) cpu() (time.Duration, error) { return totalCPU([]*process{p}) }

func totalCPU(processes []*process) (time.Duration, error) {
	return sumOver(pidsOf(processes), processCPU)
}

func pidsOf(processes []*process) (pids []int) {
	for _, p := range processes {
		pids = append(pids, p.pid())
	}
	return pids
}

func (p *process) lastWords() string {
	text, err := os.ReadFile(p.logFile)
	if err != nil {
		return err.Error()
	}
	return string(tail(text))
}

func (p *process) dsn() string {
	return fmt.Sprintf("root@tcp(127.0.0.1:%d)/?multiStatements=true", p.mysql)
}

func (p *process) start() error {
	if p.prepare != nil {
		if err := p.prepare(); err != nil {
			return err
		}
	}
	out, err := os.Create(p.logFile)
	if err != nil {
		return err
	}
	defer out.Close()
	p.cmd = exec.Command(p.binary, p.args...)
	p.cmd.Stdout, p.cmd.Stderr = out, out
	p.cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "GOGC=") }) // it may be meant for compilers
	p.cmd.Env = append(p.cmd.Env, p.env...)
	if err := p.cmd.Start(); err != nil {
		return err
	}
	p.ended = make(chan struct{})
	go func() {
		p.err = p.cmd.Wait()
		close(p.ended)
	}()
	return nil
}

func (p *process) stop() error {
	if err := p.cmd.Process.Signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	<-p.ended
	return p.err
}

// newScree is a playground; its ports are the default ones moved to where all of them are free. more are further arguments.
func newScree(binary, dir string, more ...string) (*process, error) {
	offset, err := freeOffset()
	if err != nil {
		return nil, err
	}
	return &process{label: "Scree", mysql: mysqlPort + offset, binary: binary, logFile: dir + ".log",
		args: append([]string{"playground", "--data-dir", dir, "--port-offset", strconv.Itoa(offset)}, more...)}, nil
}

// mysqlPort is a playground's own, and screePorts are all of a cluster with maxStores stores.
const mysqlPort = 4000

var screePorts = []int{
	2379, 2380, mysqlPort, 8815, 10080, 12321, 20160, 20161, 20162, 20163, 20164, 20165, 20180, 20181, 20182, 20183, 20184, 20185,
}

// freeOffset looks for a --port-offset from a random one on, as other benchmarks may look at the same time.
func freeOffset() (int, error) {
	const from, step, most = 1000, 50, 230 // below the ephemeral ports, which could be taken while a server restarts
	first := rand.N(most)
	for i := range most {
		offset := from + (first+i)%most*step
		if !slices.ContainsFunc(screePorts, func(port int) bool { return !isFree(port + offset) }) {
			return offset, nil
		}
	}
	return 0, errors.New("no port offset is free on 127.0.0.1")
}

func isFree(port int) bool {
	l, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)))
	if err != nil {
		return false
	}
	return l.Close() == nil
}

// newMariaDB is a throwaway MariaDB with full durability, or nil if there is none.
func newMariaDB(binary, dir string, port int) *process {
	if _, err := exec.LookPath(binary); err != nil {
		return nil
	}
	account, err := user.Current()
	if err != nil {
		return nil
	}
	p := &process{label: "MariaDB", mysql: port, binary: binary, logFile: dir + ".log", args: []string{
		"--no-defaults", "--user=" + account.Username, "--datadir=" + dir, "--socket=" + filepath.Join(dir, "s.sock"),
		"--port=" + strconv.Itoa(port), "--bind-address=127.0.0.1", "--local-infile=1", "--max-connections=1000",
		"--innodb-buffer-pool-size=4G", "--innodb-flush-log-at-trx-commit=1", "--innodb-log-file-size=1G",
		"--join-cache-level=8", "--join-buffer-size=256M", "--join-buffer-space-limit=2G",
		"--tmp-table-size=1G", "--max-heap-table-size=1G", "--sort-buffer-size=64M"}}
	p.prepare = func() error {
		out, err := exec.Command("mariadb-install-db", "--no-defaults", "--datadir="+dir, "--user="+account.Username,
			"--auth-root-authentication-method=normal").CombinedOutput()
		if err != nil {
			return fmt.Errorf("%w: %s", err, bytes.TrimSpace(out))
		}
		return nil
	}
	return p
}

// mariadbPortAt returns the port with index i of those that MariaDB uses.
func (o *options) mariadbPortAt(i int) int {
	if o.mariadbPort == 0 {
		return freePort()
	}
	return o.mariadbPort + i
}

func freePort() int {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		panic(err)
	}
	defer l.Close()
	return l.Addr().(*net.TCPAddr).Port
}

// idleSettle and idleWatch are how long a server rests before it is watched, and how long it is watched.
const (
	idleSettle = 3 * time.Second
	idleWatch  = 5 * time.Second
)

// idle returns the resident memory of a resting server and the share of a core it uses.
func idle(pid int) (bytes int64, cpu float64, err error) {
	time.Sleep(idleSettle)
	_, before, err := usage(pid)
	if err != nil {
		return 0, 0, err
	}
	time.Sleep(idleWatch)
	bytes, after, err := usage(pid)
	return bytes, float64(after-before) / float64(idleWatch), err
}

// usage reads a process's resident memory and CPU time from /proc.
func usage(pid int) (rss int64, cpu time.Duration, err error) {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, 0, err
	}
	fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
	var n [3]int64
	for i, f := range []int{11, 12, 21} { // utime, stime, rss: see proc(5), counted from the state
		if n[i], err = strconv.ParseInt(fields[f], 10, 64); err != nil {
			return 0, 0, err
		}
	}
	const tick = time.Second / 100
	return n[2] * int64(os.Getpagesize()), time.Duration(n[0]+n[1]) * tick, nil
}

// insertRate loads scale 1 with go-tpc's INSERT statements and returns rows a second.
func insertRate(ctx context.Context, goTPC string, s server, db *sql.DB) (float64, error) {
	if _, err := db.ExecContext(ctx, "CREATE DATABASE IF NOT EXISTS inserted"); err != nil {
		return 0, err
	}
	start := time.Now()
	out, err := exec.CommandContext(ctx, goTPC, "tpch", "prepare", "--sf", "1", "-T", "4", "-H", "127.0.0.1",
		"-P", strconv.Itoa(s.port()), "-U", "root", "-D", "inserted").CombinedOutput()
	if err != nil {
		return 0, fmt.Errorf("go-tpc: %w: %s", err, out[max(0, len(out)-500):])
	}
	took := time.Since(start)
	var rows, n int64
	for _, t := range []string{"lineitem", "orders", "customer", "part", "partsupp", "supplier"} {
		if err := db.QueryRowContext(ctx, "SELECT COUNT(*) FROM inserted."+t).Scan(&n); err != nil {
			return 0, err
		}
		rows += n
	}
	return float64(rows) / took.Seconds(), nil
}
