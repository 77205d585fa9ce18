package jobs

import (
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/internal/ratelimit"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/cluster/ttlworker"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/session"
)

// TTLOptions connects package ttlworker to the catalog, and to sessions that delete the rows.
func TTLOptions(g *session.Gateway, now func() time.Time) ttlworker.Options {
	var deletes ratelimit.Bucket // shared by all jobs of the gateway
	return ttlworker.Options{
		ID: g.Peers.Self.ID, Client: g.Client, Now: now, Logger: g.Log, Leads: campaign(g, ttlLock),
		Tables:   func() []ttlworker.Table { return expiringTables(g) },
		Settings: func(now time.Time) ttlworker.Settings { return ttlSettings(g.Globals.Values(), now) },
		Delete: func(ctx context.Context, t ttlworker.Table, job ttlworker.Progress) error {
			table := g.Catalog.Current().ByID(t.ID)
			if table == nil || table.TTL == nil {
				return nil
			}
			if replicated, err := replica.ExpiresAtSource(ctx, g.Client, table.DB, table.Name); replicated || err != nil {
				return err
			}
			return deleteExpired(ctx, g, table, job, func(rows uint64) error {
				job.Deleted(rows)
				rate := g.Globals.Values().Int("tidb_ttl_delete_rate_limit")
				if rate <= 0 || rows == 0 {
					return ctx.Err()
				}
				return deletes.Wait(ctx, ratelimit.Limit{Rate: float64(rate)}, float64(rows))
			})
		},
	}
}

// expiringTables returns the tables that have TTL enabled.
func expiringTables(g *session.Gateway) (out []ttlworker.Table) {
	for _, t := range g.Catalog.Current().TablesWith(schema.HasTTL) {
		if t.TTL.Enable {
			out = append(out, ttlworker.Table{ID: t.ID, DB: t.DB, Name: t.Name, Every: t.TTL.Every()})
		}
	}
	return out
}

func ttlSettings(vars sysvar.Values, now time.Time) ttlworker.Settings {
	return ttlworker.Settings{
		Enable: vars.On("tidb_ttl_job_enable") && !vars.On("super_read_only") &&
			vars.InWindow(now, "tidb_ttl_job_schedule_window_start_time", "tidb_ttl_job_schedule_window_end_time"),
		Jobs: int(vars.Int("tidb_ttl_delete_worker_count")),
	}
}

// deleteExpired deletes the rows of a table that had expired when the job began. It calls deleted after each transaction.
func deleteExpired(
	ctx context.Context, g *session.Gateway, t *schema.Table, job ttlworker.Progress, deleted func(rows uint64) error,
) error {
	ses := g.NewInternal()
	defer ses.Close()
	ses.Configure(map[string]string{
		"timestamp":        strconv.FormatFloat(float64(job.Start.UnixMicro())/1e6, 'f', 6, 64),
		"sql_safe_updates": "OFF", "tidb_dml_type": "standard",
	}, nil)
	batch := uint64(g.Globals.Int("tidb_ttl_delete_batch_size"))
	expire := fmt.Sprintf("NOW(6) - INTERVAL %s %s", t.TTL.Interval, t.TTL.Unit)
	at, _, err := ses.Query(ctx, "SELECT UNIX_TIMESTAMP("+expire+")")
	if err != nil {
		return err
	}
	cutoff := time.UnixMicro(int64(at[0][0].Decimal().Float64() * 1e6))
	discounted, err := g.Jumps.Discount(ctx, cutoff)
	if err != nil {
		return err
	}
	if job.Expire(discounted); discounted.Before(cutoff) {
		expire += fmt.Sprintf(" - INTERVAL %d MICROSECOND", cutoff.Sub(discounted).Microseconds())
	}
	from := []string{""}
	if t.Partitioning != nil {
		from = from[:0]
		for _, p := range t.Partitioning.Partitions {
			from = append(from, " PARTITION ("+sqlquote.Identifier(p.Name)+")")
		}
	}
	for _, partition := range from {
		if err := newTTLDeleter(ses, t, partition, expire, batch).run(ctx, deleted); err != nil {
			return err
		}
	}
	return nil
}

// ttlDeleter deletes the expired rows of a table or partition in batches, in record key order. It selects the key that ends the
// next batch, and deletes the expired rows between the previous key and that one. The DELETE repeats the expiry condition, so a row
// whose time was updated meanwhile is not deleted.
type ttlDeleter struct {
	ses            *session.Internal
	table, expired string
	// key is the first column of the record key. composite is true if the record key has more columns, so that rows may share a
	// value of key.
	key       string
	keyType   *tipb.FieldType
	composite bool
	batch     uint64
}

func newTTLDeleter(ses *session.Internal, t *schema.Table, partition, expire string, batch uint64) *ttlDeleter {
	x := &ttlDeleter{
		ses: ses, table: sqlquote.Identifier(t.DB) + "." + sqlquote.Identifier(t.Name) + partition,
		expired: sqlquote.Identifier(t.TTLColumn().Name) + " < " + expire, batch: batch,
		key: bind.RowIDName, keyType: &tipb.FieldType{Tp: column.TypeLongLong},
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
	return x.ses.Query(ctx, text+" "+end, params...)
}
