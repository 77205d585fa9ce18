package show

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
)

// engineStatus implements SHOW ENGINE INNODB STATUS. It lists the transactions of this gateway and the lock waits of the whole
// cluster, in the InnoDB monitor format that existing tools expect.
func engineStatus(ctx context.Context, q *request, t *Result) error {
	waits, err := q.Client().LockWaits(ctx)
	if err != nil {
		return err
	}
	now := time.Now().In(q.Location()).Format(time.DateTime)
	var b strings.Builder
	section := func(name string) { fmt.Fprintf(&b, "%s\n%s\n%[1]s\n", strings.Repeat("-", len(name)), name) }
	title := now + " INNODB MONITOR OUTPUT"
	fmt.Fprintf(&b, "\n%s\n%s\n%[1]s\n", strings.Repeat("=", len(title)), title)
	section("TRANSACTIONS")
	b.WriteString("LIST OF TRANSACTIONS FOR EACH SESSION:\n")
	for _, p := range q.Processes() {
		writeTransaction(&b, &p)
	}
	section("LOCK WAITS")
	for _, w := range waits {
		fmt.Fprintf(&b, "---TRANSACTION %d waits for %d, key %s\n",
			w.Txn, w.WaitForTxn, infoschema.FormatBound(memcmp.AppendBytes(nil, w.Key)))
	}
	end := "END OF INNODB MONITOR OUTPUT"
	fmt.Fprintf(&b, "%s\n%s\n%s\n", strings.Repeat("-", len(end)), end, strings.Repeat("=", len(end)))
	t.Add("InnoDB", "", b.String())
	return nil
}

func writeTransaction(b *strings.Builder, p *infoschema.Process) {
	if p.StartTS == 0 {
		fmt.Fprintf(b, "---TRANSACTION 0, not started\n")
	} else {
		fmt.Fprintf(b, "---TRANSACTION %d, ACTIVE %d sec\n", p.StartTS, int(time.Since(tso.Time(p.StartTS)).Seconds()))
	}
	fmt.Fprintf(b, "MySQL thread id %d, %s %s %s\n", p.ID, p.Host, p.User, p.State)
	if p.Info != "" {
		b.WriteString(p.Info + "\n")
	}
}
