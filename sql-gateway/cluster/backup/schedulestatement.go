package backup

import (
	"context"
	"errors"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// The defaults of CREATE BACKUP SCHEDULE.
const (
	defaultFullEvery = 24 * time.Hour
	defaultLogEvery  = 5 * time.Second
	defaultHold      = 24 * time.Hour
)

// scheduleNameMax is the maximum number of characters in the name of a schedule.
const scheduleNameMax = 64

// ChangeSchedule runs CREATE, ALTER or DROP BACKUP SCHEDULE. Times in the statement are in zone.
func (g *Gateway) ChangeSchedule(
	ctx context.Context, stmt *dialect.BackupScheduleStmt, zone *time.Location, warn func(schema.Warning),
) error {
	if g.SafePoints == nil || g.Etcd == nil {
		return sqlerr.NotSupported("BACKUP SCHEDULE without a placement driver")
	}
	old, err := g.findSchedule(ctx, stmt.Name)
	if err == nil {
		err = checkExistence(stmt, old)
	}
	switch {
	case err != nil:
	case stmt.Op == dialect.DropSchedule:
		err = g.dropSchedule(ctx, stmt, warn)
	default:
		err = g.defineSchedule(ctx, stmt, old, zone)
	}
	if e, ok := errors.AsType[*mysql.SQLError](err); ok && stmt.Conditional &&
		(e.Code == mysql.ErrEventAlreadyExists || e.Code == mysql.ErrEventDoesNotExist) {
		warn(schema.Warning{Code: e.Code, Message: e.Message})
		return nil
	}
	return err
}

// checkExistence returns an error if stmt creates a schedule that exists, or changes one that does not. stored may be nil.
func checkExistence(stmt *dialect.BackupScheduleStmt, stored *Schedule) error {
	switch creates := stmt.Op == dialect.CreateSchedule; {
	case creates && stored != nil:
		return sqlerr.Errorf(mysql.ErrEventAlreadyExists, "Backup schedule '%s' already exists", stmt.Name)
	case !creates && stored == nil:
		return sqlerr.Errorf(mysql.ErrEventDoesNotExist, "Unknown backup schedule '%s'", stmt.Name)
	}
	return nil
}

// dropSchedule deletes the record and the GC barrier. The backups stay.
func (g *Gateway) dropSchedule(ctx context.Context, stmt *dialect.BackupScheduleStmt, warn func(schema.Warning)) error {
	_, err := g.modifySchedule(ctx, stmt.Name, func(txn *kvclient.Txn, stored *Schedule) (*Schedule, error) {
		if err := checkExistence(stmt, stored); err != nil {
			return nil, err
		}
		return nil, txn.Delete(scheduleKey(stmt.Name))
	})
	if err != nil {
		return err
	}
	if err := g.SafePoints.DeleteGCBarrier(ctx, barrierOf(stmt.Name)); err != nil {
		warn(schema.Warning{Code: mysql.ErrUnknown, Message: fmt.Sprintf(
			"The dropped schedule may hold back garbage collection until its HOLD has passed: %v", err)})
	}
	return nil
}

// defineSchedule runs CREATE, for which old is nil, and ALTER.
func (g *Gateway) defineSchedule(ctx context.Context, stmt *dialect.BackupScheduleStmt, old *Schedule, zone *time.Location) error {
	now, err := g.Client.TS(ctx)
	if err != nil {
		return err
	}
	s := Schedule{
		Name: stmt.Name, ClusterID: g.ClusterID, Starts: now, FullEvery: defaultFullEvery, LogEvery: defaultLogEvery, Hold: defaultHold,
	}
	if old != nil {
		s = *old
	}
	if err := s.apply(stmt, now, zone); err != nil {
		return err
	}
	continues := true
	if stmt.Location != nil || stmt.KeyFile != nil {
		if continues, err = g.changeDestination(ctx, old, &s); err != nil {
			return err
		}
	}
	_, err = g.modifySchedule(ctx, s.Name, func(txn *kvclient.Txn, stored *Schedule) (*Schedule, error) {
		if err := checkExistence(stmt, stored); err != nil {
			return nil, err
		}
		if stored == nil {
			return &s, catalog.ExcludeRestore(ctx, txn.Internal())
		}
		if stored.Revision != old.Revision {
			return nil, fmt.Errorf("another session has changed backup schedule %s: run the statement again", s.Name)
		}
		if s.Owner, s.Expires, s.Progress = stored.Owner, stored.Expires, stored.Progress; !continues {
			s.Progress = Progress{}
		}
		return &s, nil
	})
	return err
}

// changeDestination claims the location of s, and reports whether it has the backups of old, which may be nil.
func (g *Gateway) changeDestination(ctx context.Context, old, s *Schedule) (continues bool, err error) {
	location, err := g.openDestination(s)
	if err != nil {
		return false, err
	}
	had, err := g.claimDestination(ctx, s, location)
	if err != nil || !had || old == nil {
		return false, err
	}
	before, err := g.Files.Location(old.Location) // after an error, the next owner finds the progress in the location
	return err == nil && before.String() == location.String(), nil
}

// apply sets the options that stmt has, at the timestamp now, and validates the result.
func (s *Schedule) apply(stmt *dialect.BackupScheduleStmt, now uint64, zone *time.Location) (err error) {
	s.Revision = now
	setIfGiven(&s.Location, stmt.Location)
	setIfGiven(&s.KeyFile, stmt.KeyFile)
	setIfGiven(&s.FullEvery, stmt.FullEvery)
	setIfGiven(&s.LogEvery, stmt.LogEvery)
	setIfGiven(&s.Retention, stmt.Retention)
	setIfGiven(&s.Hold, stmt.Hold)
	setIfGiven(&s.RateLimit, stmt.RateLimit)
	if stmt.Starts != nil {
		if s.Starts, err = parseTime("STARTS", *stmt.Starts, zone); err != nil {
			return err
		}
	}
	switch {
	case !utf8.ValidString(s.Name) || utf8.RuneCountInString(s.Name) > scheduleNameMax:
		return sqlerr.Errorf(mysql.ErrWrongArguments, "The name of a schedule must be UTF-8 of at most %d characters", scheduleNameMax)
	case s.Location == "" || s.Retention == 0:
		return sqlerr.Errorf(mysql.ErrWrongArguments, "A backup schedule needs a destination (TO) and a RETENTION")
	case s.Hold <= 2*s.LogEvery:
		return sqlerr.Errorf(mysql.ErrWrongArguments, "HOLD (%v) must be more than twice LOG EVERY (%v)", s.Hold, s.LogEvery)
	}
	return nil
}

func setIfGiven[T any](field, option *T) {
	if option != nil {
		*field = *option
	}
}
