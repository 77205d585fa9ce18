package main

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/ports"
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
	args    []string
	env     []string // added to the environment
	binary  string
	prepare func() error
	running *launch.Process // nil before the first start
}

func (p *process) name() string { return p.label }
func (p *process) pid() int     { return p.running.Pid() }
func (p *process) port() int    { return p.mysql }

func (p *process) exited() <-chan struct{} { return p.running.Exited() }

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

func (p *process) lastWords() string { return p.running.Report() }

func (p *process) dsn() string {
	return fmt.Sprintf("root@tcp(127.0.0.1:%d)/?multiStatements=true", p.mysql)
}

func (p *process) start() (err error) {
	// Another server on the port would answer in place of this one, and the benchmark would drop its databases.
	l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", p.mysql))
	if err != nil {
		return fmt.Errorf("port of %s: %w", p.label, err)
	}
	if err := l.Close(); err != nil {
		return err
	}
	if p.prepare != nil {
		if err := p.prepare(); err != nil {
			return err
		}
	}
	cmd := exec.Command(p.binary, p.args...)
	cmd.Env = append(os.Environ(), p.env...)
	p.running, err = launch.Start(cmd)
	return err
}

func (p *process) stop() error { return p.running.Stop() }

// newScree is a playground; its ports are the default ones moved to where all of them are free. more are further arguments.
func newScree(binary, dir string, more ...string) (*process, error) {
	offset, err := ports.ProcessOffset()
	if err != nil {
		return nil, err
	}
	return &process{label: "Scree", mysql: mysqlPort + offset, binary: binary, env: []string{"TZ=" + serverZone},
		args: append([]string{"playground", "--data-dir", dir, "--port-offset", strconv.Itoa(offset)}, more...)}, nil
}

// mysqlCollation is the default collation.
const mysqlCollation = "utf8mb4_0900_ai_ci"

// mysqlPort is a playground's own.
const mysqlPort = 4000

// newMariaDB is a throwaway MariaDB with full durability, or nil if there is none.
func newMariaDB(binary, dir string, port int) *process {
	if _, err := exec.LookPath(binary); err != nil {
		return nil
	}
	account, err := user.Current()
	if err != nil {
		return nil
	}
	p := &process{label: "MariaDB", mysql: port, binary: binary, env: []string{"TZ=" + serverZone}, args: []string{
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

// newMySQL is a throwaway MySQL 8.4 with the cache, log size and durability of newMariaDB, or nil if there is none. Like MariaDB by
// default, it has no binary log, no Performance Schema and no TLS.
func newMySQL(binary, dir string) *process {
	if _, err := exec.LookPath(binary); err != nil {
		return nil
	}
	account, err := user.Current()
	if err != nil {
		return nil
	}
	port, storage := freePort(), []string{"--no-defaults", "--user=" + account.Username, "--datadir=" + dir}
	p := &process{label: "MySQL", mysql: port, binary: binary, env: []string{"TZ=" + serverZone}}
	p.args = slices.Concat(storage, []string{
		"--socket=" + filepath.Join(dir, "s.sock"), "--port=" + strconv.Itoa(port), "--bind-address=127.0.0.1", "--mysqlx=OFF",
		"--local-infile=1", "--max-connections=1000", "--skip-log-bin", "--performance-schema=OFF", "--tls-version=",
		"--innodb-buffer-pool-size=4G", "--innodb-flush-log-at-trx-commit=1", "--innodb-redo-log-capacity=1G"})
	p.prepare = func() error {
		if out, err := exec.Command(binary, append(storage, "--initialize-insecure")...).CombinedOutput(); err != nil {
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
