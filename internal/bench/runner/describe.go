package runner

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/internal/bench/report"
	"github.com/scree-db/scree/internal/sqlclient"
)

// settingQueries return names and values. Other settings are left out, because they can have commands with secrets.
var settingQueries = map[string]string{
	"variables": `SHOW VARIABLES WHERE Variable_name IN ('scree_default_collations', 'scree_disabled_optimizations', 'sql_mode',
		'collation_database', 'time_zone', 'system_time_zone', 'max_execution_time', 'tidb_mem_quota_query', 'hostname')`,
	"processes": `SELECT CASE type WHEN 'tidb' THEN 'gateways' WHEN 'tikv' THEN 'stores' ELSE 'placement drivers' END, COUNT(*)
		FROM information_schema.cluster_info GROUP BY type`,
	"configuration": `SHOW CONFIG WHERE name IN ('memory-limit', 'query-memory-limit', 'coprocessor.concurrency', 'columnar.enabled',
		'columnar.cache', 'storage.block-cache', 'storage.disabled-optimizations', 'pd.max-replicas')`,
}

// Describe adds the plans, the versions, the machine and the settings to the report. Where the server refuses the account, the
// report has the refusal instead.
func (r *Runner) Describe(ctx context.Context) error {
	for _, q := range r.Report.Queries {
		if result := &q.Results[0]; result.Error == "" {
			if err := r.watch("explaining "+q.Name, nil, func() error { return r.server.explain(ctx, result) }); err != nil {
				return fmt.Errorf("explain %s: %w", q.Name, err)
			}
		}
	}
	machine := describeMachine()
	for i := range r.Report.Engines {
		r.Report.Engines[i].Settings = map[string]string{report.Machine: machine}
	}
	r.Report.Engines[0].Settings["address"] = r.Server.Addr
	if err := r.server.describe(ctx, &r.Report.Engines[0]); err != nil || r.duck == nil {
		return err
	}
	return r.duck.describe(ctx, &r.Report.Engines[1])
}

func (s *server) explain(ctx context.Context, result *report.Result) error {
	rows, err := sqlclient.Records(ctx, s.conn, "EXPLAIN ANALYZE FORMAT='row' "+result.SQL)
	if sqlclient.IsRefusal(err) {
		result.PlanError = err.Error()
		return nil
	}
	for _, row := range rows {
		result.Plan = append(result.Plan, report.Operator{
			ID: row["id"], InStores: row["task"] != "root", Estimated: row["estRows"], Actual: row["actRows"],
			Details: strings.TrimSpace(row["access object"] + " " + row["operator info"]), Execution: row["execution info"],
		})
	}
	return err
}

func (s *server) describe(ctx context.Context, e *report.Engine) error {
	values := map[string][]string{} // processes may differ
	for topic, query := range settingQueries {
		_, rows, err := sqlclient.Table(ctx, s.conn, query)
		if sqlclient.IsRefusal(err) {
			e.Settings[topic] = "not available: " + err.Error()
		} else if err != nil {
			return err
		}
		for _, row := range rows {
			name := row[len(row)-2]
			values[name] = append(values[name], row[len(row)-1])
		}
	}
	for name, list := range values {
		slices.Sort(list)
		e.Settings[name] = strings.Join(slices.Compact(list), ", ")
	}
	e.Version = s.version
	return nil
}

func (d *duckDB) describe(ctx context.Context, e *report.Engine) error {
	rows, err := d.exec(ctx, "SELECT version(), name, value FROM duckdb_settings() "+
		"WHERE name IN ('threads', 'memory_limit', 'default_null_order')")
	for _, row := range rows {
		e.Version, e.Settings[row[1].String] = row[0].String, row[2].String
	}
	return err
}

// describeMachine names the machine of this process, on which DuckDB runs too. Only Linux reports the processor and the memory.
func describeMachine() string {
	parts := []string{runtime.GOOS + "/" + runtime.GOARCH, fmt.Sprint(runtime.NumCPU(), " cores")}
	if model := procField("cpuinfo", "model name"); model != "" {
		parts = append(parts, model)
	}
	if kib, err := strconv.ParseFloat(strings.TrimSuffix(procField("meminfo", "MemTotal"), " kB"), 64); err == nil {
		parts = append(parts, fmt.Sprintf("%.0f GiB", kib/(1<<20)))
	}
	return strings.Join(parts, ", ")
}

// procField returns a field of a file in /proc, or "" if there is none.
func procField(file, name string) string {
	text, err := os.ReadFile("/proc/" + file)
	if err != nil {
		return ""
	}
	_, rest, _ := strings.Cut(string(text), name)
	value, _, _ := strings.Cut(rest, "\n")
	return strings.Trim(value, ": \t")
}
