package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/net/certificate"
)

const (
	galeraNodes = 3
	// galeraPorts is the number of ports of a node: for SQL, replication and incremental state transfers.
	galeraPorts = 3
)

// galera is a throwaway MariaDB Galera cluster. As a server it is the first node, which receives all statements.
type galera struct {
	*process
	nodes            []*process
	dirs             []string
	replicationPorts []int
	certificates     string // the directory; empty if the nodes speak plain text
}

// newGalera prepares a cluster under parent, or returns nil if MariaDB or Galera is not installed. Every node syncs each commit.
func newGalera(o *options, parent string) *galera {
	if _, err := os.Stat(o.oltp.galera); err != nil {
		return nil
	}
	addresses, ports := make([]string, galeraNodes), make([]int, galeraNodes*galeraPorts)
	for i := range ports {
		ports[i] = o.mariadbPortAt(i)
	}
	g, secure := new(galera), ""
	if !o.insecure {
		g.certificates = filepath.Join(parent, "galera-tls")
		secure = fmt.Sprintf(
			";socket.ssl=YES;socket.ssl_ca=%[1]s/ca.pem;socket.ssl_cert=%[1]s/node.pem;socket.ssl_key=%[1]s/node-key.pem", g.certificates)
	}
	for i := range addresses {
		addresses[i] = fmt.Sprintf("%s:%d", o.oltp.peerHost(), ports[i*galeraPorts+1])
		g.replicationPorts = append(g.replicationPorts, ports[i*galeraPorts+1])
	}
	for i, port := range g.replicationPorts {
		address := fmt.Sprint("127.0.0.1:", port)
		dir := filepath.Join(parent, fmt.Sprintf("galera%d", i+1))
		node := newMariaDB(o.mariadbd, dir, ports[i*galeraPorts])
		if node == nil {
			return nil
		}
		node.label = "Galera"
		node.args = append(node.args, "--innodb-log-file-size=512M", "--binlog-format=ROW", "--innodb-autoinc-lock-mode=2",
			"--wsrep-on=ON", "--wsrep-provider="+o.oltp.galera, "--wsrep-slave-threads=4", "--wsrep-sst-method=skip",
			"--wsrep-auto-increment-control=OFF", // sysbench expects consecutive IDs
			"--wsrep-node-name="+filepath.Base(dir), "--wsrep-node-address="+address,
			"--wsrep-cluster-address=gcomm://"+strings.Join(slices.Concat(addresses[:i], addresses[i+1:]), ","),
			fmt.Sprintf("--wsrep-provider-options=gmcast.listen_addr=tcp://%s;ist.recv_addr=127.0.0.1:%d%s",
				address, ports[i*galeraPorts+2], secure))
		g.nodes, g.dirs = append(g.nodes, node), append(g.dirs, dir)
	}
	g.process = g.nodes[0]
	return g
}

// start bootstraps the first node, copies its directory, and restarts all nodes as one recovered primary component. They then need
// no state transfer. A node that joins later would never finish with the method "skip", and would apply no writes.
func (g *galera) start() error {
	if err := g.startNodes(); err != nil {
		return errors.Join(err, g.stop())
	}
	return nil
}

// makeCertificates creates the certificate that all nodes share, unless an earlier cluster has.
func (g *galera) makeCertificates() error {
	if g.certificates == "" {
		return nil
	}
	if err := os.MkdirAll(g.certificates, 0o700); err != nil {
		return err
	}
	const validity = 30 * 24 * time.Hour
	ca, made, err := certificate.OpenAuthority(g.certificates, validity, time.Now())
	if made && err == nil {
		_, _, err = ca.Make(g.certificates, "node", []string{"127.0.0.1"}, validity, time.Now())
	}
	return err
}

func (g *galera) startNodes() error {
	if err := g.makeCertificates(); err != nil {
		return err
	}
	first := *g.process
	first.args = append(slices.Clone(first.args), "--wsrep-new-cluster")
	if err := first.start(); err != nil {
		return err
	}
	if err := errors.Join(awaitSynced(&first, 1), first.stop()); err != nil {
		return err
	}
	for _, dir := range g.dirs[1:] {
		if err := os.CopyFS(dir, os.DirFS(g.dirs[0])); err != nil {
			return err
		}
	}
	for i, node := range g.nodes {
		node.prepare = func() error { return os.WriteFile(filepath.Join(g.dirs[i], "gvwstate.dat"), savedView(i), 0o600) }
		if err := node.start(); err != nil {
			return err
		}
	}
	for _, node := range g.nodes {
		if err := awaitSynced(node, galeraNodes); err != nil {
			return err
		}
	}
	return nil
}

// savedView returns a node's record of a primary component with all nodes.
func savedView(node int) []byte {
	id := func(node int) string { return fmt.Sprintf("%d0000000-0000-1000-8000-00000000000%[1]d", node+1) }
	view := fmt.Appendf(nil, "my_uuid: %s\n#vwbeg\nview_id: 3 %s 5\nbootstrap: 0\n", id(node), id(0))
	for member := range galeraNodes {
		view = fmt.Appendf(view, "member: %s 0\n", id(member))
	}
	return append(view, "#vwend\n"...)
}

// awaitSynced waits until a node is a full member of a cluster of the given size.
func awaitSynced(node *process, size int) error {
	ctx, cancel := context.WithTimeout(context.Background(), runMax)
	defer cancel()
	db, err := connect(ctx, node)
	if err != nil {
		return err
	}
	defer db.Close()
	for ; ; time.Sleep(100 * time.Millisecond) {
		var name, state string
		var members int
		err := errors.Join(db.QueryRowContext(ctx, "SHOW STATUS LIKE 'wsrep_local_state_comment'").Scan(&name, &state),
			db.QueryRowContext(ctx, "SHOW STATUS LIKE 'wsrep_cluster_size'").Scan(&name, &members))
		if err != nil {
			return fmt.Errorf("wait for a Galera node to join: %w: %s", err, node.lastWords())
		}
		if state == "Synced" && members == size {
			return nil
		}
	}
}

// stop kills the nodes that were started. One that has not joined may never finish an orderly shutdown.
func (g *galera) stop() error { return killAll(g.nodes) }

func (g *galera) ports() []int { return portsOf(g.nodes) }

func (g *galera) cpu() (time.Duration, error) { return totalCPU(g.nodes) }
