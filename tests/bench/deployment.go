package main

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/tests/lib/ports"
)

// topology is the set of processes of a deployment. It implements flag.Value.
type topology string

const (
	playground topology = "playground" // one process with one store
	production topology = "production" // a placement driver, three stores and a gateway
	nodes      topology = "nodes"      // processes with all roles; three unless options.nodes is set
)

func (t *topology) String() string { return string(*t) }

func (t *topology) Set(text string) error {
	if *t = topology(text); *t != playground && *t != production && *t != nodes {
		return fmt.Errorf("want %s, %s or %s", playground, production, nodes)
	}
	return nil
}

const (
	productionStores  = 3
	pdPort            = 2379
	storePort         = 20160
	gatewayStatusPort = 10080
	storeStatusPort   = 20180
	nodeStep          = 2 // between the port offsets of nodes, whose placement drivers have two adjacent ports
	// serverZone has daylight saving time, so that TIMESTAMP values need a real conversion.
	serverZone = "Europe/Berlin"
)

// deployment is a throwaway Scree cluster. As a server it is the process that speaks SQL.
type deployment struct {
	*process
	backend  []*process // the placement driver, then the stores; only in the topology production
	gateways []*process // besides the first
	dir      string
	offset   int
	topology topology
	secret   string // empty if the processes speak plain text
	// newNode prepares the node with an index; only in the topology nodes.
	newNode func(index int, name string) *process
}

// newDeployment prepares a cluster in a new directory under parent. storeArgs are passed to the processes that hold data.
func newDeployment(o *options, t topology, parent string, storeArgs ...string) (*deployment, error) {
	dir, err := os.MkdirTemp(parent, string(t)+"-")
	if err != nil {
		return nil, err
	}
	return deploymentIn(o, t, dir, storeArgs...)
}

// deploymentIn prepares a cluster whose data is in dir.
func deploymentIn(o *options, t topology, dir string, storeArgs ...string) (*deployment, error) {
	offset, err := o.portOffset, error(nil)
	if offset == 0 {
		offset, err = ports.ProcessOffset()
	}
	if err != nil {
		return nil, err
	}
	member := func(role, name string, offset int, more ...string) *process {
		data := filepath.Join(dir, name)
		args := []string{role, "--data-dir", data, "--port-offset", strconv.Itoa(offset)}
		return &process{label: name, binary: o.scree, env: []string{"TZ=" + serverZone},
			args: slices.Concat(args, o.analytics.configArgs(), more)}
	}
	d := &deployment{dir: dir, offset: offset, topology: t}
	const noWait = "--graceful-wait-before-shutdown=0s"
	switch t {
	case playground:
		d.process = member("playground", "Scree", offset, append([]string{noWait}, storeArgs...)...)
	case nodes:
		if !o.insecure { // as on several machines
			d.secret = rand.Text() + rand.Text()
		}
		// The clients' node does not found the cluster, so the leaders have to follow them.
		host, first := o.oltp.peerHost(), offset+pdPort
		join := fmt.Sprintf("--join=%[1]s:%[2]d,%[1]s:%[3]d,%[1]s:%[4]d", host, first, first+nodeStep, first+2*nodeStep)
		d.newNode = func(index int, name string) *process {
			own, flags := offset+index*nodeStep, []string{noWait, join, "--labels=host=" + name, "--advertise-host=" + host}
			node := member("node", name, own, append(flags, storeArgs...)...)
			if node.mysql = mysqlPort + own; d.secret != "" {
				node.env = append(node.env, certificate.SecretVariable+"="+d.secret)
			}
			return node
		}
		d.gateways, d.process = []*process{d.newNode(0, "node1"), d.newNode(1, "node2")}, d.newNode(2, "Scree")
		for d.stores() < o.nodes {
			d.addNode()
		}
		for i := range d.stores() {
			own := offset + i*nodeStep
			if err := o.oltp.proxy(own+pdPort, own+pdPort+1, own+storePort, own+storeStatusPort, own+gatewayStatusPort); err != nil {
				return nil, err
			}
		}
		return d, nil
	case production:
		pd := "--pd=" + d.address(pdPort)
		d.process = member("gateway", "Scree", offset, noWait, pd)
		d.backend = []*process{member("pd", "pd", offset)}
		for i := range cmp.Or(o.analytics.stores, productionStores) {
			name := fmt.Sprintf("store%d", i+1)
			d.backend = append(d.backend, member("store", name, offset+i, append([]string{pd, "--labels=host=" + name}, storeArgs...)...))
		}
	}
	d.mysql = mysqlPort + offset
	return d, nil
}

// addNode prepares another node. It does not start it.
func (d *deployment) addNode() *process {
	node := d.newNode(d.stores(), fmt.Sprint("node", d.stores()+1))
	d.gateways = append(d.gateways, node)
	return node
}

// addGateway adds a gateway to a production deployment that has not been started.
func (d *deployment) addGateway() *process {
	n := len(d.gateways) + 1
	g := *d.process
	g.label, g.mysql = fmt.Sprint("gateway", n+1), d.mysql+n
	g.args = slices.Concat(g.args, []string{"--data-dir", filepath.Join(d.dir, g.label), "--port-offset", strconv.Itoa(d.offset + n)})
	d.gateways = append(d.gateways, &g)
	return &g
}

func (d *deployment) address(defaultPort int) string {
	return fmt.Sprintf("127.0.0.1:%d", defaultPort+d.offset)
}

// storeStatusAddresses returns the addresses at which the stores serve metrics and profiles.
func (d *deployment) storeStatusAddresses() (addresses []string) {
	step := 1
	if d.topology == nodes {
		step = nodeStep
	}
	for i := range d.stores() {
		addresses = append(addresses, d.address(storeStatusPort+i*step))
	}
	return addresses
}

func (d *deployment) stores() int {
	if d.topology == nodes {
		return len(d.gateways) + 1
	}
	return max(1, len(d.backend)-1)
}

// ports returns the MySQL ports of all gateways.
func (d *deployment) ports() []int { return portsOf(append([]*process{d.process}, d.gateways...)) }

func portsOf(processes []*process) (ports []int) {
	for _, p := range processes {
		ports = append(ports, p.port())
	}
	return ports
}

func (d *deployment) processes() []*process {
	return append(slices.Concat(d.backend, d.gateways), d.process)
}

func (d *deployment) start() error {
	for _, p := range d.processes() {
		if err := p.start(); err != nil {
			return err
		}
	}
	return nil
}

// stop ends the gateways, then all stores at once, then the placement driver; or all nodes at once.
func (d *deployment) stop() error {
	if d.topology == nodes {
		var all errgroup.Group
		for _, p := range d.processes() {
			all.Go(p.stop)
		}
		return all.Wait()
	}
	err := d.process.stop()
	for _, g := range d.gateways {
		err = errors.Join(err, g.stop())
	}
	if len(d.backend) == 0 {
		return err
	}
	var stores errgroup.Group
	for _, p := range d.backend[1:] {
		stores.Go(p.stop)
	}
	return errors.Join(err, stores.Wait(), d.backend[0].stop())
}

// kill ends all running processes with SIGKILL.
func (d *deployment) kill() error { return killAll(d.processes()) }

func killAll(processes []*process) (err error) {
	started := slices.DeleteFunc(slices.Clone(processes), func(p *process) bool { return p.running == nil })
	for _, p := range started { // all at once, so that none reacts to the end of another
		err = errors.Join(err, p.running.Signal(os.Kill))
	}
	for _, p := range started {
		err = errors.Join(err, p.running.Kill())
	}
	return err
}

// crashed returns an error for each process that has ended.
func (d *deployment) crashed() (err error) {
	for _, p := range d.processes() {
		select {
		case <-p.exited():
			err = errors.Join(err, fmt.Errorf("%s has ended: %s", p.name(), p.lastWords()))
		default:
		}
	}
	return err
}

// cpu returns the CPU time of all processes.
func (d *deployment) cpu() (time.Duration, error) { return totalCPU(d.processes()) }

// settle waits until background work, such as compactions and columnar builds, has ended, or a minute has passed.
func (d *deployment) settle(ctx context.Context) error {
	const window, idleShare = 500 * time.Millisecond, 0.15
	for begin := time.Now(); time.Since(begin) < time.Minute; {
		before, err := d.cpu()
		if err != nil {
			return err
		}
		time.Sleep(window)
		after, err := d.cpu()
		if err != nil {
			return err
		}
		m, err := d.columnarMetrics(ctx)
		if err != nil {
			return err
		}
		if m[pendingMetric] == 0 && (after-before).Seconds() < idleShare*window.Seconds() {
			return nil
		}
	}
	log.Printf("Scree is still busy after a minute without statements")
	return nil
}

// awaitColumns waits until no columnar replica remains to be built.
func (d *deployment) awaitColumns(ctx context.Context) error {
	return d.await("the columnar replicas", func() (bool, error) {
		time.Sleep(time.Second) // reading the metrics of many nodes takes CPU time from the builds
		m, err := d.columnarMetrics(ctx)
		return m[pendingMetric] == 0, err
	})
}

// await polls until done reports true.
func (d *deployment) await(what string, done func() (bool, error)) error {
	for begin := time.Now(); time.Since(begin) < runMax; time.Sleep(100 * time.Millisecond) {
		ok, err := done()
		if err = errors.Join(err, d.crashed()); err != nil || ok {
			return err
		}
	}
	return fmt.Errorf("timed out after %s waiting for %s", runMax, what)
}

// awaitStores waits until every store listens. A gateway already answers when a majority does.
func (d *deployment) awaitStores(ctx context.Context) error {
	return d.await("the stores to start", func() (bool, error) {
		_, err := d.columnarMetrics(ctx)
		if errors.Is(err, syscall.ECONNREFUSED) {
			return false, nil
		}
		return err == nil, err
	})
}

// ctlRow holds the fields that are used of the rows of `scree ctl stores`, `regions` and `members`.
type ctlRow struct {
	ID      uint64 `json:"id"`
	Labels  string `json:"labels"`
	Leader  uint64 `json:"leader_store"`
	Stores  string `json:"stores"`
	Address string `json:"address"`
	Leads   bool   `json:"leads"`
}

// ctlArgs begin a command of scree ctl.
func (d *deployment) ctlArgs() []string {
	args := []string{"ctl", "--pd=" + d.address(pdPort)}
	if d.secret == "" {
		return args
	}
	dir := filepath.Join(d.dir, d.label, "tls")
	return append(args, "--ca-path="+dir+"/ca.pem", "--cert-path="+dir+"/member.pem", "--key-path="+dir+"/member.pem")
}

// metricsURL returns the URL of the metrics at a status address.
func (d *deployment) metricsURL(address string) string {
	if d.secret != "" {
		return "https://" + address + "/metrics"
	}
	return "http://" + address + "/metrics"
}

func (d *deployment) ctl(ctx context.Context, args ...string) (rows []ctlRow, err error) {
	out, err := command(ctx, runMax, d.binary, slices.Concat(d.ctlArgs(), []string{"--format=json"}, args)...)
	if err != nil {
		return nil, err
	}
	for line := range bytes.Lines(out) {
		var row ctlRow
		if err := json.Unmarshal(line, &row); err != nil {
			return nil, fmt.Errorf("scree ctl printed %q: %w", line, err)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// awaitReplicas waits until every region has a leader, and three replicas or one on each store.
func (d *deployment) awaitReplicas(ctx context.Context) error {
	if d.topology == playground {
		return nil
	}
	return d.await("three replicas of every region", func() (bool, error) {
		regions, err := d.ctl(ctx, "regions")
		return !slices.ContainsFunc(regions, func(r ctlRow) bool {
			return r.Leader == 0 || len(strings.Split(r.Stores, ",")) < min(d.stores(), productionStores)
		}), err
	})
}

// leadAtTimestampNode moves all leaders of the topology nodes to the node with the leading placement driver, and keeps them there.
func (d *deployment) leadAtTimestampNode(ctx context.Context) error {
	members, err := d.ctl(ctx, "members")
	if err != nil {
		return err
	}
	stores, err := d.ctl(ctx, "stores")
	if err != nil {
		return err
	}
	var leader uint64
	for _, store := range stores {
		host, port, _ := strings.Cut(store.Address, ":")
		number, err := strconv.Atoi(port)
		if err != nil {
			return fmt.Errorf("address of store %d: %w", store.ID, err)
		}
		member := fmt.Sprintf("%s:%d", host, number-storePort+pdPort)
		if slices.ContainsFunc(members, func(m ctlRow) bool { return m.Leads && m.Address == member }) {
			leader = store.ID
		} else if _, err := d.ctl(ctx, "evict-leaders", fmt.Sprint(store.ID)); err != nil {
			return err
		}
	}
	return d.await("the leaders to move", func() (bool, error) {
		regions, err := d.ctl(ctx, "regions")
		return !slices.ContainsFunc(regions, func(r ctlRow) bool { return r.Leader != leader }), err
	})
}

// deployedEngine is a deployment with a connection to it.
type deployedEngine struct {
	*screeEngine
	cluster *deployment
}

// deploy starts a new cluster and connects to a database in it.
func deploy(ctx context.Context, o *options, t topology, parent, database string, storeArgs ...string) (*deployedEngine, error) {
	d, err := newDeployment(o, t, parent, storeArgs...)
	if err != nil {
		return nil, err
	}
	return d.deploy(ctx, database)
}

// deploy starts the cluster and connects to a database in it.
func (d *deployment) deploy(ctx context.Context, database string) (*deployedEngine, error) {
	s := &deployedEngine{screeEngine: &screeEngine{server: d, database: database}, cluster: d}
	err := s.start(ctx)
	for _, g := range d.gateways { // the third node serves seconds later, when etcd has accepted it
		if err == nil {
			err = execute(ctx, g, "DO 1")
		}
	}
	if err == nil {
		err = d.awaitReplicas(ctx)
	}
	if err != nil {
		return nil, s.discard(err)
	}
	log.Printf("%s: SQL at %s, metrics and profiles at %s",
		d.topology, d.address(mysqlPort), strings.Join(d.storeStatusAddresses(), ", "))
	return s, nil
}

// discard ends the cluster and returns result with its own errors. Data and logs are removed unless there is an error.
func (s *deployedEngine) discard(result error) error {
	err := errors.Join(result, s.cluster.crashed())
	if s.db != nil {
		err = errors.Join(err, s.db.Close())
	}
	if err = errors.Join(err, s.cluster.kill()); err != nil {
		return err
	}
	return os.RemoveAll(s.cluster.dir)
}
