package infoschema

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/scree-db/scree/sql-gateway/cluster/ttlworker"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// ttlDefinitions defines TiDB's tables about TTL jobs, which delete expired rows. Here a job covers a whole table, not one
// partition.
const ttlDefinitions = `
tidb_ttl_table_status
	table_id i, parent_table_id i, table_statistics t, last_job_id s, last_job_start_time d, last_job_finish_time d,
	last_job_ttl_expire d, last_job_summary t, current_job_id s, current_job_owner_id s, current_job_owner_addr l,
	current_job_owner_hb_time d, current_job_start_time d, current_job_ttl_expire d, current_job_state t, current_job_status s,
	current_job_status_update_time d
tidb_ttl_job_history
	job_id s, table_id i, parent_table_id i, table_schema s, table_name s, partition_name s, create_time d, finish_time d,
	ttl_expire d, summary_text t, expired_rows i, deleted_rows i, error_delete_rows i, status s
`

// ttlProducers maps each of these tables to the function that produces its rows from the TTL state of one table.
var ttlProducers = map[string]func(ttlworker.State, *time.Location) []Row{
	"tidb_ttl_table_status": ttlStatus,
	"tidb_ttl_job_history":  ttlHistory,
}

func ttlRows(ctx context.Context, t *schema.Table, src Source) (rows []Row, err error) {
	states, err := ttlworker.Load(ctx, src.Client())
	if err != nil {
		return nil, err
	}
	produce := ttlProducers[t.Name]
	byTable := func(a, b ttlworker.State) int { return cmp.Compare(a.Table, b.Table) }
	for _, s := range slices.SortedFunc(maps.Values(states), byTable) {
		rows = append(rows, produce(s, src.Location())...)
	}
	return rows, nil
}

func ttlStatus(s ttlworker.State, in *time.Location) []Row {
	row := make(Row, 17)
	row[0], row[1] = s.Table, s.Table
	if j := s.Last; j != nil {
		row[3], row[4], row[5], row[6], row[7] = j.ID, j.Start.In(in), j.Finish.In(in), j.Expire.In(in), ttlSummary(*j)
	}
	if j := s.Current; j != nil {
		row[8], row[9], row[11], row[12] = j.ID, j.Owner, j.Seen.In(in), j.Start.In(in)
		row[13], row[14], row[15], row[16] = j.Expire.In(in), ttlSummary(*j), j.Status, j.Start.In(in)
	}
	return []Row{row}
}

func ttlHistory(s ttlworker.State, in *time.Location) (rows []Row) {
	for _, j := range s.Jobs() {
		var finish any
		if !j.Finish.IsZero() {
			finish = j.Finish.In(in)
		}
		rows = append(rows, Row{j.ID, s.Table, s.Table, s.DB, s.Name, nil, j.Start.In(in), finish, j.Expire.In(in), ttlSummary(j),
			int64(j.Deleted), int64(j.Deleted), int64(0), j.Status})
	}
	return rows
}

// ttlSummary returns the result of a job as JSON, with TiDB's field names.
func ttlSummary(j ttlworker.Job) string {
	summary := struct {
		Total   uint64 `json:"total_rows"`
		Success uint64 `json:"success_rows"`
		Failed  uint64 `json:"error_rows"`
		Error   string `json:"scan_task_err,omitempty"`
	}{j.Deleted, j.Deleted, 0, j.Error}
	text, err := json.Marshal(summary)
	if err != nil {
		return err.Error() // unreachable: numbers and strings always marshal
	}
	return string(text)
}
