package catalog

import (
	"slices"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/autoid"
	"github.com/scree-db/scree/storage/kvclient"
)

// The meta key space: rows and index entries live under 't', all of this under 'm', with a short name of what follows. Every name that any
// package uses is in kinds.
var (
	versionKey  = []byte("m_v")
	globalIDKey = []byte("m_id")
	collateKey  = []byte("m_c")

	compatibilityKey   = []byte("m_cm")
	oldCollationsKey   = []byte("m_ce")
	accountsVersionKey = []byte("m_uv")

	recoveryEpochKey = []byte("m_f")
	lastFlashbackKey = []byte("m_vf")
	restoreKey       = []byte("m_rr")
	clockKey         = []byte("m_clock")
	gcLeaseKey       = []byte("m_gc_lease")

	// lastBlockKey shares its letter with runPrefix; an id follows there, and nothing here.
	lastBlockKey = []byte("m_q")
)

const (
	databasePrefix = "m_d"
	tablePrefix    = "m_t"
	autoIncPrefix  = autoid.AutoIncPrefix
	rowIDPrefix    = autoid.RowIDPrefix
	statsPrefix    = "m_s"
	valuesPrefix   = "m_h"

	diffPrefix = "m_vd"

	policyPrefix        = "m_g"
	resourceGroupPrefix = "m_e"
	watchPrefix         = "m_ew"
	bindingPrefix       = "m_eb"

	routinePrefix = "m_p"
	runPrefix     = "m_q"
	modulePrefix  = "m_z"

	droppedPrefix     = "m_k"
	garbagePrefix     = "m_b"
	jobPrefix         = "m_j"
	historyPrefix     = "m_l"
	reservationPrefix = "m_o"
	memberPrefix      = "m_n"
	exclusionPrefix   = "m_x"

	accountPrefix  = "m_ua"
	failuresPrefix = "m_uf"

	channelPrefix = "m_wc"
	// BackupSchedulePrefix begins the keys of the backup schedules, which belong to package backup.
	BackupSchedulePrefix = "m_rb"
	// BackupTimelinePrefix begins the keys of the timelines that this cluster has written, which also belong to package backup.
	BackupTimelinePrefix = "m_rt"
)

// kind is a kind of records.
type kind struct {
	name string
	form keyForm
	// past: FLASHBACK CLUSTER puts them back. It leaves alone what only moves forward (ids given out, versions), what gateways tell
	// each other, and accounts.
	past bool
}

// keyForm is what follows the name in a key.
type keyForm int

const (
	single keyForm = iota // nothing
	byID                  // i64cmp of a positive number
	byName                // a text, or a number that is not i64cmp
)

var kinds = []kind{
	{string(versionKey), single, false},         // schema version, decimal
	{string(globalIDKey), single, false},        // greatest id given out, to a database, table, partition, routine or job, decimal
	{string(collateKey), single, false},         // scree_default_collations; missing: that of the preset
	{string(compatibilityKey), single, false},   // name of the compat.Preset; missing: none
	{string(oldCollationsKey), single, false},   // schema.CollationDefaults as JSON
	{string(recoveryEpochKey), single, false},   // recoveryepoch.Epoch of the last repair as JSON
	{string(lastFlashbackKey), single, false},   // lastFlashback as JSON
	{string(restoreKey), single, false},         // marker of an online restore: coordination.Restore as JSON
	{BackupSchedulePrefix, byName, false},       // backup: Schedule as JSON
	{BackupTimelinePrefix, byName, false},       // backup: the timestamp that a timeline has reached, u64be
	{diffPrefix, byName, false},                 // slot, decimal: schemaDiff as JSON
	{databasePrefix, byID, true},                // Database as JSON
	{tablePrefix, byID, true},                   // schema.TableRecord as JSON; the ids 1 and 2 are no tables
	{autoIncPrefix, byID, false},                // of a table: first AUTO_INCREMENT value not yet reserved, u64be
	{rowIDPrefix, byID, false},                  // of a table: first hidden row id not yet reserved, u64be
	{statsPrefix, byID, true},                   // of a table: TableStats as JSON
	{valuesPrefix, byID, true},                  // of a table: its histograms, statistics.Table as JSON
	{routinePrefix, byID, true},                 // Routine as JSON; reservations of earlier releases
	{modulePrefix, byName, true},                // SHA-256 in hexadecimal: a WebAssembly module
	{policyPrefix, byID, true},                  // schema.Policy as JSON
	{resourceGroupPrefix, byID, false},          // schema.ResourceGroup as JSON
	{watchPrefix, byID, false},                  // schema.RunawayWatch as JSON
	{bindingPrefix, byID, false},                // schema.Binding as JSON
	{runPrefix, byID, true},                     // of an event: EventRun as JSON
	{string(lastBlockKey), single, false},       // greatest first id of a block for temporary tables, decimal
	{reservationPrefix, byID, false},            // reservation of this id and those behind it, as JSON
	{droppedPrefix, byID, true},                 // of a table: droppedTable as JSON
	{garbagePrefix, byID, true},                 // what a change of a table has left, deleteRange as JSON
	{jobPrefix, byID, false},                    // Job as JSON, with something left to do
	{historyPrefix, byID, false},                // Job as JSON, ended
	{memberPrefix, byName, false},               // of a gateway: member as JSON
	{exclusionPrefix, byID, false},              // of a table: exclusion as JSON
	{string(accountsVersionKey), single, false}, // schema version with which the accounts changed last, decimal; missing: there is root alone
	{accountPrefix, byName, false},              // user 0 host: account.Account as JSON
	{failuresPrefix, byName, false},             // user 0 host: account.Failures as JSON
	{string(gcLeaseKey), single, false},         // gcworker: who collects garbage, as JSON
	{"m_gc_settings", single, false},            // gcworker: Settings as JSON
	{string(clockKey), single, false},           // clockjump: readings and jumps of the clocks as JSON
	{"m_ttl_", byName, false},                   // ttlworker: u64be(table id): State as JSON
	{"m_yc", single, false},                     // changes: checkpoint of the binary log as JSON
	{"m_yd", single, false},                     // changes: SchemaChange as JSON
	{"m_yf", byID, false},                       // changes: File as JSON
	{"m_ys", byID, false},                       // changes: u64be(chunk): segment of the binary log
	{"m_yu", byID, false},                       // changes: only deleted, to mark a transaction that is not logged
	{channelPrefix, byName, false},              // replica: Channel as JSON
	{"m_wp", byName, true},                      // replica: how far a channel is, which goes back with the rows
	{"m_ws", byName, false},                     // replica: State and warnings as JSON
}

// keys are all that a record of the kind may have. Ids are positive and less than 1<<56, and no text has a byte 0xff.
func (k kind) keys() kvclient.KeyRange {
	switch k.form {
	case single:
		return singleKey([]byte(k.name))
	case byID:
		return kvclient.KeyRange{Start: []byte(k.name + "\x80"), End: []byte(k.name + "\x81")}
	default:
		return kvclient.KeyRange{Start: []byte(k.name), End: []byte(k.name + "\xff")}
	}
}

func singleKey(key []byte) kvclient.KeyRange {
	return kvclient.KeyRange{Start: key, End: append(slices.Clone(key), 0)}
}

// keysOf are all keys of the kind that has a prefix.
func keysOf(prefix string) kvclient.KeyRange {
	return kinds[slices.IndexFunc(kinds, func(k kind) bool { return k.name == prefix && k.form != single })].keys()
}

func metaKey(prefix string, id int64) []byte { return memcmp.AppendInt64([]byte(prefix), id) }

func accountKey(n account.Name) []byte { return []byte(accountPrefix + n.User + "\x00" + n.Host) }

func failuresKey(n account.Name) []byte { return []byte(failuresPrefix + n.User + "\x00" + n.Host) }
