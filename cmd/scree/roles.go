package main

import (
	"github.com/spf13/cobra"

	"github.com/scree-db/scree/server/process"
)

// The roles of a cluster of several processes. Each has a directory of its own, which is its identity: a store that is
// started again on its directory is the same store, wherever it listens now.

func newNode() *cobra.Command {
	cmd := newRole(process.Roles{PD: true, Stores: true, Gateway: true, Node: true}, &cobra.Command{
		Use:   "node",
		Short: "Run a node of a cluster: gateway, store and placement driver",
		Long: "Runs a gateway and a store in one process. The cluster keeps placement drivers on three of its nodes, or on five if\n" +
			"--join lists five. A new cluster forms when all nodes in --join have started with the same list. A further node needs\n" +
			"the address of any running one.\n" +
			"The first node in --join creates the cluster's secret. The others need it in SCREE_SECRET at their first start.",
		Example: "  scree node --host 10.0.0.1 --join 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379\n" +
			"  SCREE_SECRET=... scree node --host 10.0.0.2 --join 10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379",
	})
	storeFlags(cmd.Flags())
	loginFlags(cmd.Flags())
	compatibilityFlags(cmd.Flags())
	cmd.Flags().StringSlice("join", nil, "addresses of nodes of the cluster, or of all nodes of a new one, comma-separated")
	return cmd
}

func newPD() *cobra.Command {
	cmd := newRole(process.Roles{PD: true}, &cobra.Command{
		Use:   "pd",
		Short: "Run a placement driver of a cluster",
		Long: "Runs a placement driver (PD), the first process of a cluster. Stores and gateways register with it and get\n" +
			"timestamps from it; TiKV clients connect to it. Of three placement drivers, one may fail: the others join the first.",
		Example: "  scree pd --data-dir /var/lib/scree/pd\n" +
			"  scree pd --data-dir /var/lib/scree/pd --host 10.0.0.2 --join 10.0.0.1:2379",
	})
	cmd.Flags().StringSlice("join", nil, "placement drivers to join, comma-separated; ignores its own address, and all once it has data")
	return cmd
}

func newStore() *cobra.Command {
	cmd := newRole(process.Roles{Stores: true}, &cobra.Command{
		Use:   "store",
		Short: "Run a store",
		Long: "Runs one store of the cluster whose placement driver is at --pd. It waits until the placement driver responds.\n" +
			"With three or more stores every region has three replicas.",
		Example: "  scree store --pd 127.0.0.1:2379 --data-dir /var/lib/scree/store\n" +
			"  scree store --pd 127.0.0.1:2379 --data-dir ./second --port-offset 1",
	})
	storeFlags(cmd.Flags())
	cmd.Flags().String("secure-file-priv", "",
		"shared directory below which the store reads and writes backups itself (default: none)")
	return cmd
}

func newGateway() *cobra.Command {
	cmd := newRole(process.Roles{Gateway: true}, &cobra.Command{
		Use:   "gateway",
		Short: "Run a SQL gateway",
		Long: "Serves the MySQL protocol for the cluster whose placement driver is at --pd, once the cluster has a store.\n" +
			"A gateway holds no data: its directory has logs and temporary files.",
		Example: "  scree gateway --pd 127.0.0.1:2379",
	})
	loginFlags(cmd.Flags())
	compatibilityFlags(cmd.Flags())
	cmd.Flags().StringToString("labels", nil, "topology labels, such as zone=a, for tidb_replica_read = 'closest-replicas'")
	return cmd
}

// newRole completes the command that runs parts of a cluster.
func newRole(p process.Roles, cmd *cobra.Command) *cobra.Command {
	var file string
	cmd.Args = cobra.NoArgs
	processFlags(cmd.Flags(), &file, "./scree-"+cmd.Use)
	if !p.PD {
		cmd.Flags().StringSlice("pd", process.DefaultConfig().PD.Endpoints, "placement driver addresses, comma-separated")
	}
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		c, err := configure(cmd, file)
		if err != nil {
			return err
		}
		if err := c.CheckRoles(p); err != nil {
			return err
		}
		return process.Run(cmd.Context(), c, process.Options{Roles: p, Build: buildInfo(), Out: cmd.OutOrStdout()})
	}
	return cmd
}
