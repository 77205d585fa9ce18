package main

import (
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
	"github.com/scree-db/scree/server/process"
)

// processFlags are those of every command that runs a part of a cluster. file is for the configuration's path.
func processFlags(flags *pflag.FlagSet, file *string, dataDir string) {
	d := process.DefaultConfig()
	flags.StringVar(file, "config", "", "configuration file; etc/scree.toml is a template with every key")
	flags.String("data-dir", dataDir, "data directory")
	flags.String("host", d.Host, "address to listen on")
	flags.String("advertise-host", d.AdvertiseHost, "address that other processes connect to (default: the value of --host)")
	flags.Int("port-offset", d.PortOffset, "number added to every port")
	flags.String("memory-limit", "", "soft memory limit of the process, such as 4GiB, unless GOMEMLIMIT is set "+
		"(default: 70 % of the machine or container)")
	flags.Bool("insecure", false, "run without a secret, and admit everybody who reaches a port")
	flags.String("log-level", d.Log.Level, "log level: debug, info, warn or error")
}

// loginFlags are those of commands that run a gateway.
func loginFlags(flags *pflag.FlagSet) {
	flags.Bool("skip-grant-tables", false, "admit only local clients, without passwords, to reset a lost password")
	flags.Duration("graceful-wait-before-shutdown", time.Duration(process.DefaultConfig().GracefulWait),
		"how long a stopping process lets clients finish their transactions")
	flags.Bool("log-bin", false, "write a binary log of the cluster's changes, and serve it to MySQL's replicas")
	flags.StringSlice("console-hosts", nil, "further host names under which the console may be opened, comma-separated")
	flags.String("socket", "", "Unix socket for MySQL clients, such as /run/mysqld/mysqld.sock, where they look for localhost (default: none)")
	flags.String("secure-file-priv", "", "directory of this machine whose files statements such as IMPORT INTO, COPY and BACKUP may read and write (default: none)")
}

// storeFlags are those of commands that run stores.
func storeFlags(flags *pflag.FlagSet) {
	d := process.DefaultConfig()
	flags.StringToString("labels", nil, "topology labels for spreading replicas, such as region=eu,zone=a,rack=1,host=h1")
	flags.Int("api-version", d.Storage.APIVersion, "API version for TiKV clients: 1 or 2")
	flags.Bool("columnar", d.Columnar.Enabled, "build columnar replicas of tables for large scans")
	flags.Bool("enable-ttl", d.Storage.EnableTTL, "let raw keys expire; with API version 1 the cluster then serves raw keys only")
}

// compatibilityFlags are of commands that run a gateway.
func compatibilityFlags(flags *pflag.FlagSet) {
	flags.String("compatibility", "",
		"default collations and EXPLAIN columns of a new cluster: mysql, or none for TiDB's (default: mysql)")
	flags.String("server-version", "", "version of MySQL to report, such as 8.0.36 (default: 8.4.0)")
	flags.String("default-collations", "", "default collations of a new cluster: mysql or binary (default: those of --compatibility)")
}

// configure is the file's configuration, if there is one, with flags over it.
func configure(cmd *cobra.Command, file string) (c process.Config, err error) {
	flags := cmd.Flags()
	c = process.DefaultConfig()
	c.DataDir = flags.Lookup("data-dir").DefValue
	if file != "" {
		if c, err = process.LoadConfig(file, c); err != nil {
			return c, err
		}
	}
	for name, set := range map[string]func() error{
		"stores":             func() (err error) { c.Stores, err = flags.GetInt("stores"); return err },
		"data-dir":           func() (err error) { c.DataDir, err = flags.GetString("data-dir"); return err },
		"host":               func() (err error) { c.Host, err = flags.GetString("host"); return err },
		"advertise-host":     func() (err error) { c.AdvertiseHost, err = flags.GetString("advertise-host"); return err },
		"port-offset":        func() (err error) { c.PortOffset, err = flags.GetInt("port-offset"); return err },
		"pd":                 func() (err error) { c.PD.Endpoints, err = flags.GetStringSlice("pd"); return err },
		"join":               func() (err error) { c.PD.Join, err = flags.GetStringSlice("join"); return err },
		"labels":             func() (err error) { c.Server.Labels, err = flags.GetStringToString("labels"); return err },
		"api-version":        func() (err error) { c.Storage.APIVersion, err = flags.GetInt("api-version"); return err },
		"columnar":           func() (err error) { c.Columnar.Enabled, err = flags.GetBool("columnar"); return err },
		"enable-ttl":         func() (err error) { c.Storage.EnableTTL, err = flags.GetBool("enable-ttl"); return err },
		"skip-grant-tables":  func() (err error) { c.Security.SkipGrantTable, err = flags.GetBool("skip-grant-tables"); return err },
		"log-bin":            func() (err error) { c.LogBin, err = flags.GetBool("log-bin"); return err },
		"console-hosts":      func() (err error) { c.ConsoleHosts, err = flags.GetStringSlice("console-hosts"); return err },
		"socket":             func() (err error) { c.Socket, err = flags.GetString("socket"); return err },
		"secure-file-priv":   func() (err error) { c.SecureFilePriv, err = flags.GetString("secure-file-priv"); return err },
		"insecure":           func() (err error) { c.Security.Insecure, err = flags.GetBool("insecure"); return err },
		"compatibility":      func() (err error) { c.Compatibility, err = flags.GetString("compatibility"); return err },
		"server-version":     func() (err error) { c.ServerVersion, err = flags.GetString("server-version"); return err },
		"default-collations": func() (err error) { c.DefaultCollations, err = flags.GetString("default-collations"); return err },
		"graceful-wait-before-shutdown": func() error {
			wait, err := flags.GetDuration("graceful-wait-before-shutdown")
			c.GracefulWait = process.Duration(wait)
			return err
		},
		"log-level": func() (err error) { c.Log.Level, err = flags.GetString("log-level"); return err },
	} {
		if flags.Changed(name) {
			err = errors.Join(err, set())
		}
	}
	if err = errors.Join(err, c.Check()); err == nil && flags.Changed("memory-limit") {
		err = c.SetMemoryLimit(flags.Lookup("memory-limit").Value.String())
	}
	return c, err
}

// tablePrinter returns the function that prints a table in a format.
func tablePrinter(format string) (func(*ctl.Table, io.Writer) error, error) {
	switch format {
	case "table":
		return (*ctl.Table).WriteText, nil
	case "json":
		return (*ctl.Table).WriteJSON, nil
	}
	return nil, fmt.Errorf("unknown format %q: want table or json", format)
}
