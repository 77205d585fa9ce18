package replica

import (
	"fmt"
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// driftRecord is the stored state of a channel's drift check.
type driftRecord struct {
	// Unchecked has the tables, by their names at the source, that DDL may have changed since they were last compared.
	Unchecked []schema.TableName `json:"unchecked,omitempty"`
	// Renamed is cleared when none of its names is unchecked.
	Renamed []renamedName `json:"renamed,omitempty"`
	// Stopped has the differences that have stopped the channel, until it is started again.
	Stopped []string `json:"stopped,omitempty"`
	// Accepted has the latest differences that the operator has skipped. They do not stop the channel again.
	Accepted []string `json:"accepted,omitempty"`
}

const (
	maxAccepted = 1000
	// maxListed bounds the tables or differences in one message.
	maxListed = 10
)

func driftKey(name string) []byte { return []byte(statePrefix + name + "\x00drift") }

// accept moves Stopped to Accepted.
func (d *driftRecord) accept() {
	all := slices.Concat(d.Accepted, d.Stopped)
	d.Accepted, d.Stopped = all[max(len(all)-maxAccepted, 0):], nil
}

// messages returns the warning for the unchecked tables, if there are any.
func (d *driftRecord) messages(channel string) []string {
	if len(d.Unchecked) == 0 || len(d.Stopped) > 0 {
		return nil
	}
	var names []string
	for _, t := range d.Unchecked {
		names = append(names, t.DB+"."+t.Name)
	}
	return []string{fmt.Sprintf("Channel '%s': the definitions of %s are still to be compared with the source's",
		channel, abridge(names, ", "))}
}

// abridge joins the first maxListed elements of list.
func abridge(list []string, separator string) string {
	if len(list) <= maxListed {
		return strings.Join(list, separator)
	}
	return fmt.Sprintf("%s and %d more", strings.Join(list[:maxListed], separator), len(list)-maxListed)
}
