package session

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/internal/ratelimit"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/cluster/ttlworker"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/storage/kvclient"
)

// ttlLock is the name of the lock that elects the gateway that deletes expired rows. It cannot collide with user-level locks, whose
// names are lower case.
const ttlLock = "TTL"

// ttlJob connects package ttlworker to the catalog and to sessions that delete the rows.
type ttlJob struct {
	gatewayID  string
	client     *kvclient.Client
	catalog    *catalog.Catalog
	globals    *sysvar.Globals
	log        *slog.Logger
	election   *coordination.LockElection
	newSession func() *Session
}

// run deletes expired rows periodically until ctx ends.
func (j *ttlJob) run(ctx context.Context) { ttlworker.New(j.options(time.Now)).Run(ctx) }

func (j *ttlJob) options(now func() time.Time) ttlworker.Options {
	var deletes ratelimit.Bucket // shared by all jobs of the gateway
	return ttlworker.Options{
		ID: j.gatewayID, Client: j.client, Now: now, Logger: j.log, Tables: j.expiringTables, Settings: j.settings,
		Leads: func(ctx context.Context) (bool, error) { return j.election.Campaign(ctx, ttlLock) },
		Delete: func(ctx context.Context, t ttlworker.Table, job ttlworker.Progress) error {
			table := j.catalog.Current().ByID(t.ID)
			if table == nil || table.TTL == nil {
				return nil
			}
			if replicated, err := replica.ExpiresAtSource(ctx, j.client, table.DB, table.Name); replicated || err != nil {
				return err
			}
			return j.deleteExpired(ctx, table, job, func(rows uint64) error {
				job.Deleted(rows)
				rate := j.globals.Values().Int("tidb_ttl_delete_rate_limit")
				if rate <= 0 || rows == 0 {
					return ctx.Err()
				}
				return deletes.Wait(ctx, ratelimit.Limit{Rate: float64(rate)}, float64(rows))
			})
		},
	}
}

// expiringTables returns the tables that have TTL enabled.
func (j *ttlJob) expiringTables() (out []ttlworker.Table) {
	for _, t := range j.catalog.Current().TablesWith(schema.HasTTL) {
		if t.TTL.Enable {
			out = append(out, ttlworker.Table{ID: t.ID, DB: t.DB, Name: t.Name, Every: t.TTL.Every()})
		}
	}
	return out
}

func (j *ttlJob) settings(now time.Time) ttlworker.Settings {
	vars := j.globals.Values()
	return ttlworker.Settings{
		Enable: vars.On("tidb_ttl_job_enable") && !vars.On("super_read_only") &&
			vars.InWindow(now, "tidb_ttl_job_schedule_window_start_time", "tidb_ttl_job_schedule_window_end_time"),
		Jobs: int(vars.Int("tidb_ttl_delete_worker_count")),
	}
}

// deleteExpired deletes the rows of a table that had expired when the job began. It calls deleted after each transaction.
func (j *ttlJob) deleteExpired(
	ctx context.Context, t *schema.Table, job ttlworker.Progress, deleted func(rows uint64) error,
) error {
	ses := j.newSession()
	defer ses.Close()
	ses.vars.Set("timestamp", strconv.FormatFloat(float64(job.Start.UnixMicro())/1e6, 'f', 6, 64))
	for name, val := range map[string]string{
		"sql_safe_updates": "OFF", "autocommit": "ON", "tidb_dml_type": "standard", "sql_select_limit": strconv.Itoa(1<<63 - 1),
	} {
		ses.vars.Set(name, val)
	}
	expire := fmt.Sprintf("NOW(6) - INTERVAL %s %s", t.TTL.Interval, t.TTL.Unit)
	st, err := ses.prepareInternal("SELECT UNIX_TIMESTAMP(" + expire + ")")
	if err != nil {
		return err
	}
	at, _, err := st.run(ctx)
	if err != nil {
		return err
	}
	job.Expire(time.UnixMicro(int64(at[0][0].Decimal().Float64() * 1e6)))
	from := []string{""}
	if t.Partitioning != nil {
		from = from[:0]
		for _, p := range t.Partitioning.Partitions {
			from = append(from, " PARTITION ("+sqlquote.Identifier(p.Name)+")")
		}
	}
	for _, partition := range from {
		if err := newTTLDeleter(ses, t, partition, expire).run(ctx, deleted); err != nil {
			return err
		}
	}
	return nil
}

// ttlDeleter deletes the expired rows of a table or partition in batches, in record key order. It selects the key that ends the
// next batch, and deletes the expired rows between the previous key and that one. The DELETE repeats the expiry condition, so a row
// whose time was updated meanwhile is not deleted.
type ttlDeleter struct {
	ses            *Session
	table, expired string
	// key is the first column of the record key. composite is true if the record key has more columns, so that rows may share a
	// value of key.
	key       string
	keyType   *tipb.FieldType
	composite bool
	batch     uint64
}

func newTTLDeleter(ses *Session, t *schema.Table, partition, expire string) *ttlDeleter {
	x := &ttlDeleter{
		ses: ses, table: sqlquote.Identifier(t.DB) + "." + sqlquote.Identifier(t.Name) + partition,
		batch:   uint64(ses.vars.Int("tidb_ttl_delete_batch_size")),
		expired: sqlquote.Identifier(t.TTLColumn().Name) + " < " + expire,
		key:     planner.RowIDName, keyType: &tipb.FieldType{Tp: column.TypeLongLong},
	}
	if handles := t.HandleColumns(); len(handles) > 0 {
		first := t.Columns[handles[0]]
		x.key, x.keyType, x.composite = sqlquote.Identifier(first.Name), first.Type, len(handles) > 1
	}
	return x
}

func (x *ttlDeleter) run(ctx context.Context, deleted func(rows uint64) error) error {
	var from, to *wire.Param // nil means unbounded
	for last := false; !last; from = to {
		rows, _, err := x.statement(ctx, "SELECT "+x.key+" FROM", fmt.Sprintf("ORDER BY %s LIMIT %d, 1", x.key, x.batch-1), from, nil)
		if err != nil {
			return err
		}
		if to, last = nil, len(rows) == 0; !last {
			to = &wire.Param{Value: rows[0][0], Type: x.keyType}
		}
		for n := x.batch; n == x.batch; {
			if _, n, err = x.statement(ctx, "DELETE FROM", fmt.Sprintf("LIMIT %d", x.batch), from, to); err != nil {
				return err
			}
			if err := deleted(n); err != nil {
				return err
			}
			if !last && !x.composite {
				break // the range cannot contain more expired rows
			}
		}
	}
	return nil
}

// statement runs a SELECT or DELETE over the expired rows whose key is between from and to, inclusive.
func (x *ttlDeleter) statement(ctx context.Context, verb, end string, from, to *wire.Param) ([][]datum.Datum, uint64, error) {
	text, params := fmt.Sprintf("%s %s WHERE %s", verb, x.table, x.expired), []wire.Param(nil)
	if from != nil {
		text, params = text+" AND "+x.key+" >= ?", append(params, *from)
	}
	if to != nil {
		text, params = text+" AND "+x.key+" <= ?", append(params, *to)
	}
	st, err := x.ses.prepareInternal(text + " " + end)
	if err != nil {
		return nil, 0, err
	}
	return st.run(ctx, params...)
}

// TTLStates implements infoschema.Activity.
func (s source) TTLStates(ctx context.Context) ([]ttlworker.State, error) {
	states, err := ttlworker.Load(ctx, s.e.s.srv.client)
	return slices.Collect(maps.Values(states)), err
}
