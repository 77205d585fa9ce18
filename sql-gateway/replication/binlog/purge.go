package binlog

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// PurgeBefore deletes the files whose transactions were all committed before a timestamp.
func PurgeBefore(ctx context.Context, log changes.Log, before uint64) error {
	files, err := log.Files(ctx)
	if err != nil || len(files) == 0 {
		return err
	}
	// A file is entirely older than the given time if the next file began at or before that time.
	keep := files[0].Number
	for _, f := range files[1:] {
		if f.CommitTS != 0 && f.CommitTS <= before {
			keep = f.Number
		}
	}
	return log.Purge(ctx, keep)
}

// PurgeTo deletes the files that precede the named one.
func PurgeTo(ctx context.Context, log changes.Log, name string) error {
	files, err := log.Files(ctx)
	if err != nil {
		return err
	}
	number, ok := FileNumber(name)
	if !ok || !slices.ContainsFunc(files, func(f changes.File) bool { return f.Number == number }) {
		return mysql.NewErr(mysql.ErrUnknownTargetBinlog)
	}
	return log.Purge(ctx, number)
}
