package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
)

type diagnoseFlags struct {
	*ctlFlags
	output           string
	stores, gateways []string
	cpuProfile       time.Duration
	logMiB           int64
}

// diagnose returns the command `scree ctl diagnose`.
func (f *ctlFlags) diagnose() *cobra.Command {
	d := &diagnoseFlags{ctlFlags: f}
	cmd := &cobra.Command{
		Use:   "diagnose",
		Short: "Write an archive of the logs, configuration, metrics and profiles of all processes",
		Long: "Writes one archive of the logs, configuration, metrics and profiles of all processes, without secrets. It lists what\n" +
			"it could not collect, also in the archive's missing.txt. If no placement driver leads, it cannot find the stores and\n" +
			"gateways: name their status addresses with --store and --gateway.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return d.run(cmd) },
	}
	flags := cmd.Flags()
	flags.StringVarP(&d.output, "output", "o", "", "new file to write, or - for standard output (default: scree-diagnose-TIME.tar.gz)")
	flags.StringSliceVar(&d.stores, "store", nil, "status addresses of further stores, such as 10.0.0.4:20180")
	flags.StringSliceVar(&d.gateways, "gateway", nil, "status addresses of further gateways, such as 10.0.0.7:10080")
	flags.DurationVar(&d.cpuProfile, "cpu-profile", 5*time.Second, "length of the CPU profiles; 0 omits them")
	flags.Int64Var(&d.logMiB, "log-mib", 8, "how many MiB of the end of each log to collect, at most 64")
	return cmd
}

func (f *diagnoseFlags) run(cmd *cobra.Command) error {
	if f.logMiB < 1 || f.logMiB > 64 || f.cpuProfile < 0 {
		return errors.New("--log-mib must be from 1 to 64, and --cpu-profile must not be negative")
	}
	secure, err := certificate.OpenMutual(f.cluster.files, slog.Default())
	if err != nil {
		return err
	}
	d := &ctl.Diagnosis{
		Client: instances.New(nil, secure), Name: "scree-diagnose-" + time.Now().UTC().Format("20060102-150405"),
		CPUProfile: f.cpuProfile, LogBytes: f.logMiB << 20,
	}
	d.Instances, d.ListErr = f.findInstances(cmd.Context())
	path := cmp.Or(f.output, d.Name+".tar.gz")
	var missing []string
	if path == "-" {
		missing, err = d.Write(cmd.Context(), cmd.OutOrStdout())
	} else if missing, err = writeDiagnosis(cmd.Context(), d, path); err == nil {
		fmt.Fprintln(cmd.OutOrStdout(), "wrote", path)
	}
	for _, line := range missing {
		fmt.Fprintln(cmd.ErrOrStderr(), "missing:", line)
	}
	return err
}

// writeDiagnosis writes the archive to a new file that only its owner can read. It removes the file on failure.
func writeDiagnosis(ctx context.Context, d *ctl.Diagnosis, path string) (missing []string, err error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	missing, err = d.Write(ctx, file)
	if err = errors.Join(err, file.Close()); err != nil {
		return missing, errors.Join(err, os.Remove(path))
	}
	return missing, nil
}

// findInstances returns the instances that the placement driver lists and those of the flags. err is why the list is incomplete.
func (f *diagnoseFlags) findInstances(ctx context.Context) (list []instances.Instance, err error) {
	err = f.cluster.use(ctx, func(ctx context.Context, c connection) (err error) {
		ctx, cancel := context.WithTimeout(ctx, 2*pdTimeout)
		defer cancel()
		list, err = instances.New(c.pd, c.secure).List(ctx)
		return err
	})
	named := map[string][]string{setting.Store: f.stores, setting.Gateway: f.gateways}
	if !slices.ContainsFunc(list, func(in instances.Instance) bool { return in.Type == setting.PD }) {
		named[setting.PD] = strings.Split(f.cluster.pd, ",")
	}
	for instanceType, addrs := range named {
		for _, addr := range addrs {
			if !slices.ContainsFunc(list, func(in instances.Instance) bool { return in.StatusAddr == addr }) {
				list = append(list, instances.Instance{Type: instanceType, Addr: addr, StatusAddr: addr})
			}
		}
	}
	return list, err
}
