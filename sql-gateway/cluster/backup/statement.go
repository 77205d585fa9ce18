package backup

import (
	"context"
	"log/slog"
	"strconv"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/scree-db/scree/codec/tso"
	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/cluster/clockjump"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/exec/serverfiles"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/backuptask"
	"github.com/scree-db/scree/storage/kvclient"
)

// Gateway has what the BACKUP and RESTORE statements and the backup schedules of a gateway share.
type Gateway struct {
	Clock   *clusterclock.Clock
	Jumps   *clockjump.Guard
	Client  *kvclient.Client
	Catalog *catalog.Catalog
	Etcd    *clientv3.Client
	// SafePoints is nil without a placement driver. The statements are not supported then.
	SafePoints SafePoints
	// Keyspaces, ClusterID and Release describe the cluster in the manifest. Keyspaces may be nil.
	Keyspaces func(ctx context.Context) (map[string]uint32, error)
	ClusterID uint64
	Release   string
	Origin    Origin
	// Stores lets the stores do the work. If it is nil, the gateway does it.
	Stores *backuptask.Cluster
	Files  serverfiles.Access
	Log    *slog.Logger
}

// Statement is a BACKUP or RESTORE statement whose location has been opened.
type Statement struct {
	g *Gateway
	// Location holds the backup.
	Location objectstore.Store
	// At is the timestamp to back up or restore; 0 means the latest.
	At uint64
}

// BackUp backs up the named tables and databases, or all of them if names is nil. control is as in Options.
func (s *Statement) BackUp(
	ctx context.Context, names []schema.TableName, control func() *kvrpcpb.ResourceControlContext,
) (*Manifest, error) {
	g := s.g
	variables, err := coordination.Variables(ctx, g.Etcd)
	if err != nil {
		return nil, err
	}
	return Write(ctx, g.Client, Options{
		To: s.Location, SafePoints: g.SafePoints, Origin: g.Origin, Keyspaces: g.Keyspaces, Logger: g.Log,
		Names: names, Control: control, Dispatch: g.dispatch(s.Location),
		Manifest: Manifest{TS: s.At, ClusterID: g.ClusterID, Release: g.Release, Variables: variables},
	})
}

// Restore restores the named tables and databases under the corresponding names in to.
func (s *Statement) Restore(ctx context.Context, names, to []schema.TableName, warn func(schema.Warning)) (*RestoredTables, error) {
	var renamed []Renamed
	for i, name := range names {
		renamed = append(renamed, Renamed{From: name, To: to[i]})
	}
	return RestoreTables(ctx, s.g.Client, TablesOptions{
		From: s.Location, At: s.At, Names: renamed, Catalog: s.g.Catalog, Spill: s.g.Files.Spill, Warn: warn,
		Dispatch: s.g.dispatch(s.Location),
	})
}

// dispatch has the stores do the work at a location, and logs which way the files took.
func (g *Gateway) dispatch(location objectstore.Store) Dispatch {
	return Dispatch{Cluster: g.Stores, Report: func(sum Summary) {
		g.Log.Info("data files of a backup or restore are done", "location", location.String(),
			"direct", sum.Direct, "relayed", sum.Relayed, "local", sum.Local, "notes", sum.Notes)
	}}
}

// NamesOf returns the tables or databases that stmt lists, or nil if it covers all of them. db is the current database.
func NamesOf(stmt *ast.BRIEStmt, db string) (names []schema.TableName, err error) {
	for _, name := range stmt.Schemas {
		names = append(names, schema.TableName{DB: name})
	}
	for _, t := range stmt.Tables {
		name := schema.TableName{DB: schema.DatabaseOf(t, db), Name: t.Name.O}
		if name.DB == "" {
			return nil, mysql.NewErr(mysql.ErrNoDB)
		}
		names = append(names, name)
	}
	return names, nil
}

// Open opens the location of a statement and applies its options. Times in the options are in zone.
func (g *Gateway) Open(stmt *ast.BRIEStmt, zone *time.Location) (*Statement, error) {
	if g.SafePoints == nil || g.Etcd == nil {
		return nil, sqlerr.NotSupported("%s without a placement driver", stmt.Kind)
	}
	location, err := g.Files.Location(stmt.Storage)
	if err != nil {
		return nil, err
	}
	var at uint64
	for _, o := range stmt.Options {
		restores := stmt.Kind == ast.BRIEKindRestore
		switch {
		case o.Tp == ast.BRIEOptionRateLimit && o.UintValue > 0:
			location = objectstore.Limited(location, int64(o.UintValue))
		case o.Tp == ast.BRIEOptionEncryptionKeyFile:
			if location, err = g.encrypted(location, o.StrValue); err != nil {
				return nil, err
			}
		case o.Tp == ast.BRIEOptionBackupTimeAgo && !restores:
			at = tso.At(g.Clock.Now().Add(-time.Duration(o.UintValue)))
		case o.Tp == ast.BRIEOptionBackupTSO && !restores:
			at = o.UintValue
		case o.Tp == ast.BRIEOptionBackupTS && !restores, o.Tp == ast.BRIEOptionRestoredTS && restores:
			if at, err = parseTime(o.Tp.String(), o.StrValue, zone); err != nil {
				return nil, err
			}
		default:
			return nil, sqlerr.NotSupported("%s with %s", stmt.Kind, o.Tp)
		}
	}
	return &Statement{g, location, at}, nil
}

// encrypted returns location with the encryption of a key file that a statement names.
func (g *Gateway) encrypted(location objectstore.Store, keyFile string) (objectstore.Store, error) {
	file, err := g.Files.Path(keyFile)
	if err != nil {
		return nil, err
	}
	return objectstore.EncryptedWith(location, file)
}

// parseTime parses the value of an option: a timestamp, a time in zone, or a time with its own offset.
func parseTime(option, text string, zone *time.Location) (uint64, error) {
	if ts, err := strconv.ParseUint(text, 10, 64); err == nil && ts > 0 {
		return ts, nil
	}
	for _, layout := range []string{time.DateTime, time.RFC3339} {
		if t, err := time.ParseInLocation(layout, text, zone); err == nil && tso.Physical(tso.At(t)) == max(t.UnixMilli(), 1) {
			return tso.At(t), nil
		}
	}
	return 0, sqlerr.Errorf(mysql.ErrWrongValue, "Incorrect %s value: '%s'", option, text)
}
