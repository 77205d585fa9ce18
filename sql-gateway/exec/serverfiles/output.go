package serverfiles

import (
	"context"
	"path/filepath"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Output opens the path or URL that an export writes.
func (a Access) Output(ctx context.Context, target string, o objectstore.OutputOptions) (objectstore.Output, error) {
	local, ok := objectstore.LocalPath(target)
	if !ok {
		if _, err := a.openLocation(target); err != nil {
			return nil, err
		}
		return a.S3.OpenOutput(ctx, target, o)
	}
	if a.Local == nil || a.Local.Dir() == "" {
		return nil, sqlerr.Errorf(mysql.ErrOptionPreventsStatement,
			"Writing server files is disabled because secure-file-priv is not set: use s3://, or `scree sql --format` for client files")
	}
	inside, err := filepath.Rel(a.Local.Dir(), a.resolve(local))
	if err != nil || !filepath.IsLocal(inside) || inside == "." {
		return nil, sqlerr.Errorf(mysql.ErrOptionPreventsStatement,
			"'%s' is not below the directory that the gateway's secure-file-priv names", redactedPath(target))
	}
	return objectstore.OpenDirOutput(a.Local.Dir(), inside, o)
}
