package show

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

var placementColumns = []string{"Target", "Placement", "Scheduling_State"}

// placements is SHOW PLACEMENT: policies, then the databases, tables and partitions that have one.
func placements(ctx context.Context, q *request, t *Result) error {
	s := q.Schema()
	for _, p := range s.Policies() {
		t.Add("POLICY "+p.Name, p.Settings(), nil)
	}
	for _, db := range s.Databases() {
		if err := addDatabasePlacement(ctx, q, db, t); err != nil {
			return err
		}
		for _, tbl := range s.Tables(db.Name) {
			if err := addTablePlacement(ctx, q, tbl, t); err != nil {
				return err
			}
		}
	}
	return nil
}

func addDatabasePlacement(_ context.Context, q *request, db *schema.Database, t *Result) error {
	if p := q.Schema().Policy(db.Placement); p != nil {
		t.Add("DATABASE "+sqlquote.Identifier(db.Name), p.Settings(), "SCHEDULED") // it says what new tables get
	}
	return nil
}

// states are those of regions, the worst first.
var states = []string{"PENDING", "INPROGRESS", "SCHEDULED"}

// addTablePlacement is about the rows that have the table's policy, and then about partitions with policies of their own.
func addTablePlacement(ctx context.Context, q *request, tbl *schema.Table, t *Result) error {
	var own []*schema.Partition
	ids := tbl.PhysicalIDs()
	if tbl.Partitioning != nil {
		ids = nil
		for _, part := range tbl.Partitioning.Partitions {
			if part.Placement != "" {
				own = append(own, part)
			} else {
				ids = append(ids, part.ID)
			}
		}
	}
	if err := addPlacement(ctx, q, tableTarget(tbl), tbl.Placement, ids, t); err != nil {
		return err
	}
	for _, part := range own {
		if err := addPartitionPlacement(ctx, q, tbl, part, t); err != nil {
			return err
		}
	}
	return nil
}

func addPartitionPlacement(ctx context.Context, q *request, tbl *schema.Table, part *schema.Partition, t *Result) error {
	return addPlacement(ctx, q, tableTarget(tbl)+" PARTITION "+sqlquote.Identifier(part.Name), tbl.PolicyOf(part.ID), []int64{part.ID}, t)
}

func tableTarget(t *schema.Table) string {
	return "TABLE " + sqlquote.Identifier(t.DB) + "." + sqlquote.Identifier(t.Name)
}

// addPlacement tells how far the regions of some physical ids are that have a policy.
func addPlacement(ctx context.Context, q *request, target, policy string, ids []int64, t *Result) error {
	p := q.Schema().Policy(policy)
	if p == nil {
		return nil
	}
	state, cluster := len(states)-1, q.Cluster()
	for _, id := range ids {
		if cluster == nil {
			break
		}
		keys := tablekey.TableRange(id)
		text, err := cluster.ReplicatedState(ctx, memcmp.AppendBytes(nil, keys.Start), memcmp.AppendBytes(nil, keys.End))
		if err != nil {
			return err
		}
		if i := slices.Index(states, strings.Replace(text, "REPLICATED", "SCHEDULED", 1)); i >= 0 {
			state = min(state, i)
		}
	}
	t.Add(target, p.Settings(), states[state])
	return nil
}

func databasePlacement(ctx context.Context, q *request, t *Result) error {
	db, err := q.database()
	if err != nil {
		return err
	}
	return addDatabasePlacement(ctx, q, db, t)
}

func tablePlacement(ctx context.Context, q *request, t *Result) error {
	tbl, err := q.table()
	if err != nil {
		return err
	}
	return addTablePlacement(ctx, q, tbl, t)
}

func partitionPlacement(ctx context.Context, q *request, t *Result) error {
	tbl, err := q.table()
	if err != nil {
		return err
	}
	at := -1
	if tbl.Partitioning != nil {
		at = tbl.Partitioning.Find(q.stmt.Partition.O)
	}
	if at < 0 {
		return schema.NewError(mysql.ErrUnknownPartition, q.stmt.Partition.O, tbl.Name)
	}
	return addPartitionPlacement(ctx, q, tbl, tbl.Partitioning.Partitions[at], t)
}

// placementLabels is SHOW PLACEMENT LABELS: what policies can name.
func placementLabels(ctx context.Context, q *request, t *Result) error {
	cluster := q.Cluster()
	if cluster == nil {
		return nil
	}
	stores, err := cluster.StoreInfos(ctx)
	if err != nil {
		return err
	}
	values := make(map[string][]string)
	var keys []string
	for _, s := range stores {
		for _, l := range s.Store.Labels {
			if values[l.Key] == nil {
				keys = append(keys, l.Key)
			}
			if !slices.Contains(values[l.Key], l.Value) {
				values[l.Key] = append(values[l.Key], l.Value)
			}
		}
	}
	slices.Sort(keys)
	for _, key := range keys {
		slices.Sort(values[key])
		text, err := json.Marshal(values[key])
		if err != nil {
			return err
		}
		t.Add(key, string(text))
	}
	return nil
}

func createPolicy(_ context.Context, q *request, t *Result) error {
	p := q.Schema().Policy(q.stmt.DBName)
	if p == nil {
		return schema.NoSuchPolicy(q.stmt.DBName)
	}
	t.Add(p.Name, schema.CreatePolicyText(p))
	return nil
}
