package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
	"github.com/scree-db/scree/internal/setting"
	"github.com/scree-db/scree/sql-gateway/cluster/instances"
	"github.com/scree-db/scree/sql-gateway/observe/diagnosis"
	"github.com/scree-db/scree/sql-gateway/observe/history"
)

type diagnoseFlags struct {
	*ctlFlags
	output           string
	stores, gateways []string
	cpuProfile       time.Duration
	logMiB           int64
	from, to         string
}

// diagnose returns the command `scree ctl diagnose`.
func (f *ctlFlags) diagnose() *cobra.Command {
	d := &diagnoseFlags{ctlFlags: f}
	cmd := &cobra.Command{
		Use:   "diagnose",
		Short: "Explain why the cluster was slow, and write an archive for a bug report",
		Long: "Prints the likely causes of slowness in a period, with its top statements, users, tables, blockers and events.\n" +
			"With --from or --to and without --output, that is all.\n\n" +
			"It also writes an archive of the logs, configuration, metrics and profiles of all processes, without secrets. It lists\n" +
			"what it could not collect, also in the archive's missing.txt. If no placement driver leads, it cannot find the stores\n" +
			"and gateways: name their status addresses with --store and --gateway.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return d.run(cmd) },
	}
	flags := cmd.Flags()
	flags.StringVarP(&d.output, "output", "o", "", "new file to write, or - for standard output (default: scree-diagnose-TIME.tar.gz)")
	flags.StringSliceVar(&d.stores, "store", nil, "status addresses of further stores, such as 10.0.0.4:20180")
	flags.StringSliceVar(&d.gateways, "gateway", nil, "status addresses of further gateways, such as 10.0.0.7:10080")
	flags.DurationVar(&d.cpuProfile, "cpu-profile", 5*time.Second, "length of the CPU profiles; 0 omits them")
	flags.Int64Var(&d.logMiB, "log-mib", 8, "MiB to collect of each log, at most 64; with 0, the archive has no values of users")
	flags.StringVar(&d.from, "from", "",
		"start of the period: 15m (ago), 14:05, '2026-01-31 14:05' or RFC 3339 (default: an hour before its end)")
	flags.StringVar(&d.to, "to", "", "end of the period, in the same forms (default: now)")
	return cmd
}

func (f *diagnoseFlags) run(cmd *cobra.Command) error {
	if f.logMiB < 0 || f.logMiB > 64 || f.cpuProfile < 0 {
		return errors.New("--log-mib must be from 0 to 64, and --cpu-profile must not be negative")
	}
	period, err := parsePeriod(f.from, f.to, time.Now())
	if err != nil {
		return err
	}
	secure, err := f.cluster.credentials()
	if err != nil {
		return err
	}
	d := &ctl.Diagnosis{
		Client: instances.New(nil, secure), Name: "scree-diagnose-" + time.Now().UTC().Format("20060102-150405"),
		CPUProfile: f.cpuProfile, LogBytes: f.logMiB << 20,
	}
	d.Instances, d.ListErr = f.findInstances(cmd.Context())
	cluster := diagnosis.Cluster{
		Client: d.Client, List: func(context.Context) ([]instances.Instance, error) { return d.Instances, d.ListErr },
	}
	if d.Activity, err = cluster.Report(cmd.Context(), period, time.Now(), history.Viewer{All: true}); err != nil {
		return err
	}
	onlyPrints := f.output == "" && f.from+f.to != ""
	if len(d.Activity.Processes) == 0 && onlyPrints {
		return errors.New(strings.Join(d.Activity.Missing, "\n"))
	}
	if len(d.Activity.Processes) > 0 && f.output != "-" {
		if _, err := cmd.OutOrStdout().Write(d.Activity.Text(time.Local)); err != nil || onlyPrints {
			return err
		}
	}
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

// parsePeriod reads the flags --from and --to, which may be empty.
func parsePeriod(from, to string, now time.Time) (history.Period, error) {
	end, err := parseInstant(cmp.Or(to, "0s"), now)
	begin := end.Add(-time.Hour)
	if err == nil && from != "" {
		begin, err = parseInstant(from, now)
	}
	return history.Period{Begin: begin.Unix(), End: end.Unix() + 1}, err
}

// parseInstant reads a duration before now, a time of the current day, or a date and time.
func parseInstant(text string, now time.Time) (time.Time, error) {
	if ago, err := time.ParseDuration(text); err == nil {
		return now.Add(-ago.Abs()), nil
	}
	for _, dated := range []string{text, now.Format(time.DateOnly) + " " + text} {
		for _, layout := range []string{time.RFC3339, time.DateTime, "2006-01-02 15:04", time.DateOnly} {
			if t, err := time.ParseInLocation(layout, dated, now.Location()); err == nil {
				return t, nil
			}
		}
	}
	return now, fmt.Errorf("invalid time %q: want 15m, 14:05, '2026-01-31 14:05' or 2026-01-31T14:05:00Z", text)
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
