package replica

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// verifyRecord is the stored state of a channel's verifier. It has its own key.
type verifyRecord struct {
	Tables []unverifiedTable `json:"tables,omitempty"`
	// Stopped is the table that has stopped the channel, until that is started again.
	Stopped *unverifiedTable `json:"stopped,omitempty"`
}

// unverifiedTable is a table, by its name at the source, and the outcome of its last comparison.
type unverifiedTable struct {
	Name   schema.TableName `json:"name"`
	Reason string           `json:"reason,omitempty"`
}

func verifyKey(name string) []byte { return []byte(statePrefix + name + "\x00verify") }

func readVerifyRecord(ctx context.Context, txn KV, channel string) (record verifyRecord, err error) {
	_, err = getJSON(ctx, txn, verifyKey(channel), &record)
	return record, err
}

func (r *verifyRecord) remove(name schema.TableName) {
	r.Tables = slices.DeleteFunc(r.Tables, func(t unverifiedTable) bool { return t.Name == name })
}

// put adds a table or moves it to the end.
func (r *verifyRecord) put(name schema.TableName, reason string) {
	r.remove(name)
	r.Tables = append(r.Tables, unverifiedTable{name, reason})
}

// storeUnverified records the tables of st if it may change values. It also does so if one of them is unverified already, because
// its rows may get another of the names.
func storeUnverified(ctx context.Context, txn KV, channel string, st *Statement) error {
	record, err := readVerifyRecord(ctx, txn, channel)
	inherits := slices.ContainsFunc(record.Tables, func(t unverifiedTable) bool { return st.affects(t.Name) })
	if err != nil || !st.Unverified && !inherits {
		return err
	}
	for _, o := range st.tables {
		record.put(schema.TableName{DB: o.db, Name: o.table}, "")
	}
	return kvutil.SetJSON(txn, verifyKey(channel), record)
}

// accept forgets the table that has stopped the channel, if any, and returns a warning for it.
func (r *verifyRecord) accept() []string {
	if r.Stopped == nil {
		return nil
	}
	r.remove(r.Stopped.Name)
	return []string{r.Stopped.Reason + "; sql_replica_skip_counter has accepted the difference"}
}

// The warning about an unverified table has Unverified between the table's name and a reason. The reason is VerificationPending
// until a comparison has ended. scree import --switch reads both.
const (
	Unverified          = " are not verified after DDL: "
	VerificationPending = "the comparison with the source is pending"
)

// messages returns a warning for each table.
func (r *verifyRecord) messages(channel string) (out []string) {
	for _, t := range r.Tables {
		out = append(out, fmt.Sprintf("Channel '%s': the rows of %s.%s%s%s",
			channel, t.Name.DB, t.Name.Name, Unverified, cmp.Or(t.Reason, VerificationPending)))
	}
	return out
}
