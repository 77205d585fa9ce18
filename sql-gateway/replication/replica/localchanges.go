package replica

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// StandbyChannel is the name of the channel with which a standby cluster follows its primary.
const StandbyChannel = "standby"

// PartlyReloaded precedes Position.Reloading at the end of the Replica_SQL_Running_State of a stopped channel.
const PartlyReloaded = "only a part of the reload of "

// MadeWritable is the verb of the warning that super_read_only has been turned off.
const MadeWritable = "SET GLOBAL super_read_only = 0"

// WarnOfLocalChange stores a warning on each channel that replicates one of the tables or databases that a local statement replaces
// or removes; the zero name means all databases. Call it before the statement takes effect, so that neither a crash nor a partial
// failure can lose the warning.
func (m *Manager) WarnOfLocalChange(ctx context.Context, now time.Time, verb string, names []schema.TableName) error {
	if len(names) == 0 {
		return nil
	}
	return EditChannels(ctx, m.o.Client, func(edit *Edit) error {
		channels, err := edit.Names()
		if err != nil {
			return err
		}
		for _, channel := range channels {
			ch, err := edit.Get(channel)
			if err != nil {
				return err
			}
			if objects := replicatedObjects(&ch.Filter, names); objects != "" {
				if err := edit.Warn(m.o.Logger, ch, now, "A local "+verb+" was issued for "+objects); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// replicatedObjects describes the names that pass a filter. It returns an empty string if none does.
func replicatedObjects(f *Filter, names []schema.TableName) string {
	names = slices.DeleteFunc(slices.Clone(names), func(n schema.TableName) bool {
		if n.Name != "" {
			return !f.HasTable(n.DB, n.Name)
		}
		return n.DB != "" && !f.HasDatabase(n.DB)
	})
	if len(names) == 0 {
		return ""
	}
	text := names[0].DB
	if text == "" {
		return "all databases"
	}
	if names[0].Name != "" {
		text += "." + names[0].Name
	}
	if len(names) > 1 {
		text += fmt.Sprintf(" and %d more", len(names)-1)
	}
	return text
}
