package main

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
)

const (
	collectedWarning = "Tables, partitions and indexes that were dropped, truncated or rebuilt since then may be back without " +
		"their data: run ADMIN CHECK TABLE, and drop such tables again or restore them from a backup."
	mixedStateWarning = "The current tables may mix earlier and later states. A table or index whose definition has changed since " +
		"then can also lack older rows, or be empty; ADMIN CHECK TABLE does not detect missing rows."
	lostChangesWarning = "Schema changes that were themselves lost cannot be listed: rows written after them may be missing, or " +
		"disagree with their indexes."
)

// printStoreRecovery prints what an unsafe recovery guarantees, what it does not, and the next steps.
func printStoreRecovery(out io.Writer, r ctl.Recovery) {
	if r.Regions == 0 && r.Complete == 0 {
		fmt.Fprintln(out, "no region has lost the majority of its replicas")
	} else {
		printCompleteness(out, r)
		if !r.SchemaLost && (r.Regions > r.Lost || r.Complete > 0) {
			printSchemaChanges(out, r)
		}
		printRemedies(out, r)
	}
	if len(r.UnmetPolicies) > 0 {
		fmt.Fprintf(out, "Replicas cannot be restored while too few stores meet placement %s. Start or label stores that do, or "+
			"change the policy (SHOW PLACEMENT).\n", strings.Join(r.UnmetPolicies, ", "))
	}
}

func printCompleteness(out io.Writer, r ctl.Recovery) {
	fmt.Fprintf(out, "%d regions have lost the majority of their replicas.", r.Regions)
	at := ctl.FormatTS(r.Complete)
	switch {
	case r.Regions == r.Lost && r.Complete == 0:
		fmt.Fprintln(out)
	case r.Complete == 0:
		fmt.Fprintln(out, " The time up to which those that are kept are complete is unknown: any write since a surviving store was "+
			"last up to date may be missing.")
		fmt.Fprintln(out, collectedWarning)
	case r.Collected:
		fmt.Fprintf(out, " Their replicas are from %s UTC or later, and garbage collection has passed that time: older data may be "+
			"missing too.\n", at)
		fmt.Fprintln(out, collectedWarning)
	case r.SchemaLost || snapshotObstacle(r) != nil:
		fmt.Fprintf(out, " The replicas of those that are kept are from %s UTC or later.\n", at)
	default:
		fmt.Fprintf(out, " Nothing from before %s UTC is missing in those that are kept, if they are read as of that time.\n", at)
	}
}

// snapshotObstacle returns the reason why the snapshot at r.Complete is not known to be readable, or nil.
func snapshotObstacle(r ctl.Recovery) error {
	switch {
	case r.Unreadable != nil:
		return r.Unreadable
	case r.Changes.Deleted != "":
		return fmt.Errorf("data of %s has been deleted since", r.Changes.Deleted)
	}
	return r.Unchecked
}

func printSchemaChanges(out io.Writer, r ctl.Recovery) {
	fmt.Fprintln(out, mixedStateWarning)
	switch {
	case r.Complete == 0:
		fmt.Fprintln(out, "Changed tables could not be checked, because the time is unknown.")
	case r.Unchecked != nil:
		fmt.Fprintf(out, "Changed tables could not be checked: %v\n", r.Unchecked)
	case len(r.Changes.Tables) == 0:
		fmt.Fprintln(out, "The current schema has no table, partition or index that is new or rebuilt since then.")
	default:
		fmt.Fprintf(out, "Changed since then:\n  %s\n", strings.Join(r.Changes.Tables, "\n  "))
		fmt.Fprintln(out, "Drop new indexes and add them again. Restore the other tables, or load them again.")
	}
	fmt.Fprintln(out, lostChangesWarning)
}

func printRemedies(out io.Writer, r ctl.Recovery) {
	fmt.Fprintln(out, "Delete the directories of the lost stores: if they ever form a majority again, writes are lost.")
	if len(r.Unaware) > 0 {
		fmt.Fprintf(out, "Gateways %v have not loaded the recovered schema yet: check their logs, or restart them.\n", r.Unaware)
	}
	if r.Lost > 0 {
		fmt.Fprintf(out, "%d of the regions had no replica left, and are empty now.\n", r.Lost)
	}
	switch {
	case r.SchemaLost:
		fmt.Fprintln(out, "The schema and the accounts are lost. The remaining rows cannot be read, and no gateway serves this cluster "+
			"again.\nRestore a backup into a new cluster: scree restore DIRECTORY")
	case r.Lost > 0:
		fmt.Fprintln(out, "Drop the tables concerned, and restore them from a backup.")
	case snapshotObstacle(r) != nil:
		fmt.Fprintf(out, "The tables cannot be read as they were then: %v\n", snapshotObstacle(r))
	case r.Complete > 0:
		fmt.Fprintf(out, "For a day, this copies all tables as they were then: scree backup DIRECTORY --at '%s'\n",
			ctl.FormatTS(r.Complete))
		fmt.Fprintln(out, "This restores one of them, if DIRECTORY is on S3 or below the gateway's secure-file-priv: "+
			"RESTORE TABLE db.t AS db.t_restored FROM 'DIRECTORY'")
		if r.Changes.FlashbackObstacle != "" {
			fmt.Fprintf(out, "A flashback cannot be used: %s.\n", r.Changes.FlashbackObstacle)
			return
		}
		fmt.Fprintf(out, "This puts all tables back to that time, without later writes: FLASHBACK CLUSTER TO TSO %d\n", r.Complete)
	}
}

// formatRecordsUntil formats pd.Recovery.Known, rounded down to a second.
func formatRecordsUntil(t time.Time) string {
	if t.IsZero() {
		return "unknown"
	}
	return t.UTC().Format(time.DateTime + " MST")
}
