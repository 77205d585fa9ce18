package show

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

var placementColumns = []string{"Target", "Placement", "Scheduling_State"}

// placements implements SHOW PLACEMENT. It lists the policies, and then the databases, tables and partitions that use one.
func placements(ctx context.Context, q *request, t *Result) error {
	s := q.Schema()
	for _, p := range s.Policies() {
		t.Add("POLICY "+p.Name, p.Settings(), nil)
	}
	placed := s.TablesWith(schema.HasPolicy)
	for _, db := range s.Databases() {
		if err := addDatabasePlacement(ctx, q, db, t); err != nil {
			return err
		}
		for ; len(placed) > 0 && strings.EqualFold(placed[0].DB, db.Name); placed = placed[1:] {
			if err := addTablePlacement(ctx, q, placed[0], t); err != nil {
				return err
			}
		}
	}
	return nil
}

func addDatabasePlacement(_ context.Context, q *request, db *schema.Database, t *Result) error {
	if p := q.Schema().Policy(db.Placement); p != nil {
		t.Add("DATABASE "+sqlquote.Identifier(db.Name), p.Settings(), "SCHEDULED") // only a default for new tables
	}
	return nil
}

// schedulingStates are the scheduling states of regions, from least to most complete.
var schedulingStates = []string{"PENDING", "INPROGRESS", "SCHEDULED"}

// addTablePlacement adds one row for the data that uses the table's policy, and one for each partition that has its own policy.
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
	return addPlacement(ctx, q, tableTarget(tbl)+" PARTITION "+sqlquote.Identifier(part.Name),
		tbl.PolicyOf(part.ID), []int64{part.ID}, t)
}

func tableTarget(t *schema.Table) string {
	return "TABLE " + sqlquote.Identifier(t.DB) + "." + sqlquote.Identifier(t.Name)
}

// addPlacement adds a row for target with the least complete scheduling state among the regions of the physical table IDs in ids.
// It adds nothing if the policy does not exist.
func addPlacement(ctx context.Context, q *request, target, policy string, ids []int64, t *Result) error {
	p := q.Schema().Policy(policy)
	if p == nil {
		return nil
	}
	state, cluster := len(schedulingStates)-1, q.Cluster()
	for _, id := range ids {
		if cluster == nil {
			break
		}
		keys := tablekey.TableRange(id)
		text, err := cluster.ReplicatedState(ctx, memcmp.AppendBytes(nil, keys.Start), memcmp.AppendBytes(nil, keys.End))
		if err != nil {
			return err
		}
		if i := slices.Index(schedulingStates, strings.Replace(text, "REPLICATED", "SCHEDULED", 1)); i >= 0 {
			state = min(state, i)
		}
	}
	t.Add(target, p.Settings(), schedulingStates[state])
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

// placementLabels implements SHOW PLACEMENT LABELS. It lists the store labels that policies can refer to.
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
	for _, s := range stores {
		for _, l := range s.Store.Labels {
			if !slices.Contains(values[l.Key], l.Value) {
				values[l.Key] = append(values[l.Key], l.Value)
			}
		}
	}
	for _, key := range slices.Sorted(maps.Keys(values)) {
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
