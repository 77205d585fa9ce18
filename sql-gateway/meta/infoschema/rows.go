package infoschema

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/spatial"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/storage/kvclient"
)

// Source is what the tables tell about.
type Source interface {
	Schema() *schema.Snapshot
	// Access returns the privileges of the querying user.
	Access() *account.Access
	// Columns returns the columns that have a name. Those of a view have the current types of its query. For an invalid view, it
	// warns and returns none.
	Columns(t *schema.Table) []*schema.Column
	// MandatoryRoles returns the roles that every account has.
	MandatoryRoles() []account.Name
	Catalog() Catalog
	Client() *kvclient.Client
	// LoadHistograms returns the complete values of statistics that are evicted. If that fails, it warns and returns nil.
	LoadHistograms(table int64) *statistics.Table
	Activity
	Performance
	// PeerRows returns the rows that the other gateways have for a table about the whole cluster, without those of users whom the
	// reader may not see. It warns of gateways that do not respond.
	PeerRows(ctx context.Context, t *schema.Table) ([]Row, error)
	// MaterializedViews returns the status of each of the given materialized views.
	MaterializedViews(ctx context.Context, views []*schema.Table) ([]ViewStatus, error)
	// Cluster is nil where nobody knows of stores and regions: their tables are empty then.
	Cluster() Cluster
	// WarnIncomplete adds a warning to the statement that rows are missing because of err.
	WarnIncomplete(err error)
	// Variables lists the system variables, by name.
	Variables(global bool) [][2]string
	// Status lists the status variables, of the server or of the session alone, by name.
	Status(global bool) [][2]string
}

// Catalog is catalog.Catalog without the definitions of tables, which Source.Schema restricts to those that the reader may see.
type Catalog interface {
	Stats(table int64) (catalog.TableStats, bool)
	PeekAutoIncs(ctx context.Context, ids []int64) (next func(*schema.Table) uint64, err error)
	Accounts() *account.Set
	Locks() *catalog.Locks
}

// Row is one row: nil, string, int64, uint64, float64 or time.Time by the column's type.
type Row []any

// catalogName is the name that all things have in *_CATALOG columns.
const catalogName = "def"

// Rows makes the rows of a table of this package, but perhaps for those that filter excludes. filter may be nil.
func Rows(ctx context.Context, t *schema.Table, src Source, filter schema.NameFilter) ([]Row, error) {
	rows, err := produce(ctx, t, src, filter)
	SpellCharsets(rows, func(i int) string { return t.Columns[i].Name })
	return rows, err
}

// SpellCharsets gives the character sets and collations in rows the names of MySQL 8.4. name returns that of a column.
func SpellCharsets(rows []Row, name func(column int) string) {
	for _, row := range rows {
		for i, v := range row {
			if text, ok := v.(string); ok && compat.Charset(text) != text {
				row[i] = compat.Value(name(i), text)
			}
		}
	}
}

func produce(ctx context.Context, t *schema.Table, src Source, filter schema.NameFilter) ([]Row, error) {
	switch t.DB {
	case SystemName:
		if ttlProducers[t.Name] != nil {
			return ttlRows(ctx, t, src)
		}
		return systemRows(t, src, filter), nil
	case PerformanceName:
		return performanceRows(ctx, t, &scope{src, filter})
	}
	if privilegeTables[t.Name] != nil {
		return privilegeRows(t.Name, src, filter), nil
	}
	if h, ok := historyTables[t.Name]; ok {
		return h.read(ctx, src, filter)
	}
	if t.Name == "TABLES" {
		return tables(ctx, &scope{src, filter})
	}
	if t.Name == "MATERIALIZED_VIEWS" {
		return materializedViews(ctx, &scope{src, filter})
	}
	if t.Name == "COLUMNAR_REPLICAS" {
		return columnarReplicas(ctx, &scope{src, filter})
	}
	if producer := schemaProducers[t.Name]; producer != nil {
		return producer(&scope{src, filter}), nil
	}
	if producer := producers[t.Name]; producer != nil {
		return producer(src), nil
	}
	if producer := clusterProducers[t.Name]; producer != nil {
		c := src.Cluster()
		if c == nil {
			return nil, nil
		}
		return producer(ctx, src, c)
	}
	switch t.Name {
	case "DATA_LOCK_WAITS":
		return dataLockWaits(ctx, src)
	case "INNODB_TRX":
		return innodbTransactions(ctx, t, src)
	}
	name, everywhere := strings.CutPrefix(t.Name, clusterPrefix)
	producer := activityProducers[name]
	if producer == nil {
		return nil, nil
	}
	rows, err := producer(src)
	if err != nil || !everywhere {
		return rows, err
	}
	others, err := src.PeerRows(ctx, t)
	return append(withInstance(src, rows), others...), err
}

// schemaProducers make the rows of tables about databases and tables.
var schemaProducers = map[string]func(*scope) []Row{
	"SCHEMATA":                schemata,
	"COLUMNS":                 columns,
	"STATISTICS":              statisticsRows,
	"KEY_COLUMN_USAGE":        keyColumnUsage,
	"TABLE_CONSTRAINTS":       tableConstraints,
	"VIEWS":                   views,
	"TRIGGERS":                triggers,
	"EVENTS":                  events,
	"ROUTINES":                routines,
	"PARAMETERS":              parameters,
	"PARTITIONS":              partitions,
	"REFERENTIAL_CONSTRAINTS": referentialConstraints,
	"ST_GEOMETRY_COLUMNS":     geometryColumns,
	"CHECK_CONSTRAINTS":       checkConstraints,

	"VIEW_TABLE_USAGE":             viewTableUsage,
	"VIEW_ROUTINE_USAGE":           viewRoutineUsage,
	"SCHEMATA_EXTENSIONS":          schemaExtensions,
	"TABLES_EXTENSIONS":            tableExtensions,
	"COLUMNS_EXTENSIONS":           columnExtensions,
	"TABLE_CONSTRAINTS_EXTENSIONS": constraintExtensions,
}

// producers make the rows of tables about the server.
var producers = map[string]func(Source) []Row{
	"ENGINES":                               engines,
	"PLACEMENT_POLICIES":                    placementPolicies,
	"RESOURCE_GROUPS":                       resourceGroups,
	"RUNAWAY_WATCHES":                       runawayWatches,
	"ST_SPATIAL_REFERENCE_SYSTEMS":          referenceSystems,
	"PLUGINS":                               plugins,
	"CHARACTER_SETS":                        CharacterSets,
	"COLLATIONS":                            collations,
	"COLLATION_CHARACTER_SET_APPLICABILITY": applicability,
	"KEYWORDS":                              keywords,
	"SESSION_VARIABLES":                     func(src Source) []Row { return variables(src.Variables(false)) },
	"GLOBAL_VARIABLES":                      func(src Source) []Row { return variables(src.Variables(true)) },
	"SESSION_STATUS":                        func(src Source) []Row { return variables(src.Status(false)) },
	"GLOBAL_STATUS":                         func(src Source) []Row { return variables(src.Status(true)) },

	"ENABLED_ROLES":                     enabledRoles,
	"APPLICABLE_ROLES":                  func(src Source) []Row { return applicableRoles(src, false) },
	"ADMINISTRABLE_ROLE_AUTHORIZATIONS": func(src Source) []Row { return applicableRoles(src, true) },
	"ROLE_TABLE_GRANTS":                 roleTableGrants,
	"ROLE_COLUMN_GRANTS":                roleColumnGrants,
	"ROLE_ROUTINE_GRANTS":               roleRoutineGrants,
	"USER_ATTRIBUTES":                   userAttributes,
}

// Batch puts rows into columns of the given types.
func Batch(types []*tipb.FieldType, rows []Row) (column.Batch, error) {
	b := column.Batch{Cols: make([]arrow.Array, len(types)), Rows: len(rows)}
	for i, ft := range types {
		builder := column.NewBuilder(ft, len(rows))
		for _, row := range rows {
			if err := appendValue(builder, row[i]); err != nil {
				return b, fmt.Errorf("column %d: %w", i+1, err)
			}
		}
		b.Cols[i] = builder.Array()
	}
	return b, nil
}

func appendValue(b *column.Builder, v any) error {
	switch v := v.(type) {
	case nil:
		b.AppendNull()
	case string:
		if b.Type.Tp == column.TypeEnum {
			at := slices.Index(b.Type.Elems, v)
			if at < 0 {
				return fmt.Errorf("%q is not a member of the ENUM", v)
			}
			b.AppendUint64(uint64(at) + 1)
			return nil
		}
		text := []byte(v)
		if b.Type.Tp == column.TypeJSON {
			binary, err := value.ParseJSON(text)
			if err != nil {
				return err
			}
			text = binary
		}
		b.AppendBytes(text)
	case int64:
		if b.Kind == column.Uint64 {
			b.AppendUint64(uint64(v))
		} else {
			b.AppendInt64(v)
		}
	case uint64:
		if b.Kind == column.Int64 {
			b.AppendInt64(int64(v))
		} else {
			b.AppendUint64(v)
		}
	case time.Time:
		b.AppendUint64(uint64(value.FromGoTime(v, max(int(b.Type.Decimal), 0))))
	case float64:
		b.AppendFloat64(v)
	default:
		return fmt.Errorf("no column form for %T", v)
	}
	return nil
}

func schemata(src *scope) []Row {
	var rows []Row
	for _, db := range src.databases() {
		if !IsListed(src, db) {
			continue
		}
		rows = append(rows, Row{catalogName, db.Name, db.Charset, db.Collate, nil, "NO"})
	}
	return rows
}

// TableType is a table's type as clients know it.
func TableType(virtual, view bool) string {
	switch {
	case virtual:
		return "SYSTEM VIEW"
	case view:
		return "VIEW"
	default:
		return "BASE TABLE"
	}
}

func tables(ctx context.Context, src *scope) ([]Row, error) {
	var ids []int64
	entries := src.entries(true)
	for _, e := range entries {
		if !e.Virtual && !e.IsView {
			ids = append(ids, e.ID)
		}
	}
	autoInc, err := src.Catalog().PeekAutoIncs(ctx, ids)
	if err != nil {
		return nil, err
	}
	var rows []Row
	for _, t := range entries {
		if t.IsView {
			rows = append(rows, Row{catalogName, t.DB, t.Name, "VIEW", nil, nil, nil, nil, nil, nil, nil, nil, nil, nil,
				time.Unix(t.Created, 0).In(src.Location()), nil, nil, nil, nil, nil, "VIEW", t.ID})
			continue
		}
		rows = append(rows, tableRow(src, t.Table(), autoInc))
	}
	return rows, nil
}

func tableRow(src Source, t *schema.Table, autoInc func(*schema.Table) uint64) Row {
	var engine, created any
	if !t.Virtual {
		engine, created = "InnoDB", time.Unix(t.Created, 0).In(src.Location())
	}
	count, width, data, index := sizeOf(src, t, t.ID)
	var auto any
	if t.AutoColumn() != nil {
		auto = autoInc(t)
	}
	return Row{catalogName, t.DB, t.Name, TableType(t.Virtual, false), engine, uint64(10), t.Storage.Format(), count, width, data,
		uint64(0), index, uint64(0), auto, created, nil, nil, t.Collate, nil, createOptions(t), t.Comment, t.ID}
}

func columns(src *scope) []Row {
	var rows []Row
	src.eachTable(true, func(t *schema.Table) {
		for _, c := range src.Columns(t) {
			if p, ok := PrivilegesOn(src.Access(), t, c); ok {
				rows = append(rows, columnRow(t, c, p))
			}
		}
	})
	return rows
}

func geometryColumns(src *scope) (rows []Row) {
	src.eachTable(true, func(t *schema.Table) {
		for _, c := range src.Columns(t) {
			if _, visible := PrivilegesOn(src.Access(), t, c); !visible || !column.IsGeometry(c.Type) {
				continue
			}
			var name, srid any
			if id, ok := spatial.SRIDOf(c.Type); ok {
				name, srid = systemName(id), int64(id)
			}
			rows = append(rows, Row{catalogName, t.DB, t.Name, c.Name, name, srid, schema.TypeName(c.Type)})
		}
	})
	return rows
}

func columnRow(t *schema.Table, c *schema.Column, privileges string) Row {
	chars, octets := textLengths(c.Type)
	precision, scale := numericPrecision(c.Type)
	var fsp, cs, collation, srid any
	switch c.Type.Tp {
	case column.TypeDatetime, column.TypeTimestamp, column.TypeDuration:
		fsp = int64(max(c.Type.Decimal, 0))
	}
	if schema.HasCollation(c.Type) {
		cs, collation = c.Type.Charset, schema.CollationName(c.Type)
	}
	if id, ok := spatial.SRIDOf(c.Type); ok {
		srid = int64(id)
	}
	return Row{catalogName, t.DB, t.Name, c.Name, int64(c.Offset + 1), DefaultOf(c), YesNo(c.Type.Flag&column.FlagNotNull == 0),
		schema.TypeName(c.Type), chars, octets, precision, scale, fsp, cs, collation, schema.ShownType(c.Type),
		KeyOf(c), ExtraOf(c), privileges, c.Comment, GenerationOf(c), srid}
}

// YesNo spells a truth value.
func YesNo(yes bool) string {
	if yes {
		return "YES"
	}
	return "NO"
}

// DefaultOf is a column's default as DESCRIBE shows it: nil or text.
func DefaultOf(c *schema.Column) any {
	switch {
	case c.DefaultGenerated != "":
		return exprText(c.DefaultGenerated)
	case strings.HasPrefix(c.DefaultExpr, "("):
		return c.DefaultExpr[1 : len(c.DefaultExpr)-1]
	case c.DefaultExpr != "":
		return c.DefaultExpr
	case c.HasDefault && !c.DefaultNull:
		return c.DefaultText()
	default:
		return nil
	}
}

// KeyOf is PRI, UNI, MUL or nothing.
func KeyOf(c *schema.Column) string {
	switch flag := c.Type.Flag; {
	case flag&column.FlagPrimaryKey != 0:
		return "PRI"
	case flag&column.FlagUniqueKey != 0:
		return "UNI"
	case flag&multipleKeyFlag != 0:
		return "MUL"
	default:
		return ""
	}
}

const multipleKeyFlag = 1 << 3

// ExtraOf is what DESCRIBE shows as Extra.
func ExtraOf(c *schema.Column) string {
	var parts []string
	if c.Type.Flag&column.FlagAutoIncr != 0 {
		parts = append(parts, "auto_increment")
	}
	if c.DefaultExpr != "" || c.DefaultGenerated != "" || c.Generated != nil {
		parts = append(parts, extraOfComputed(c))
	}
	if c.OnUpdateNow {
		on := "on update CURRENT_TIMESTAMP"
		if c.Type.Decimal > 0 {
			on += fmt.Sprintf("(%d)", c.Type.Decimal)
		}
		parts = append(parts, on)
	}
	if c.Invisible {
		parts = append(parts, "INVISIBLE")
	}
	return strings.Join(parts, " ")
}

func textLengths(ft *tipb.FieldType) (chars, octets any) {
	if ft.Tp == column.TypeJSON || column.IsGeometry(ft) ||
		column.KindOf(ft) != column.Bytes && ft.Tp != column.TypeEnum && ft.Tp != column.TypeSet {
		return nil, nil
	}
	if ft.Tp == column.TypeLongBlob {
		return int64(math.MaxUint32), int64(math.MaxUint32)
	}
	n, width := int64(ft.Flen), int64(1)
	if column.IsVector(ft) && n < 0 {
		n = 4 * value.MaxVectorDimensions
	}
	blob := ft.Tp >= column.TypeTinyBlob && ft.Tp <= column.TypeBlob
	if set := charset.Find(ft.Charset); set != nil && !blob {
		width = int64(set.MaxLen)
	}
	return n, n * width
}

func numericPrecision(ft *tipb.FieldType) (precision, scale any) {
	unsigned := column.IsUnsigned(ft)
	switch ft.Tp {
	case column.TypeTiny:
		return int64(3), int64(0)
	case column.TypeShort:
		return int64(5), int64(0)
	case column.TypeInt24:
		return int64(7), int64(0)
	case column.TypeLong:
		return int64(10), int64(0)
	case column.TypeLongLong:
		if unsigned {
			return int64(20), int64(0)
		}
		return int64(19), int64(0)
	case column.TypeBit:
		return int64(ft.Flen), nil
	case column.TypeDecimal:
		return int64(ft.Flen), int64(ft.Decimal)
	case column.TypeFloat, column.TypeDouble:
		if ft.Decimal >= 0 {
			return int64(ft.Flen), int64(ft.Decimal)
		}
		return int64(ft.Flen), nil
	default:
		return nil, nil
	}
}

func statisticsRows(src *scope) (rows []Row) {
	src.eachTable(false, func(t *schema.Table) { rows = append(rows, IndexRows(src, t)...) })
	return rows
}

// IndexRows returns the rows of STATISTICS for a table.
func IndexRows(src Source, t *schema.Table) (rows []Row) {
	for _, ix := range t.Keys() {
		kind := "BTREE"
		if t.IsSpatial(ix) {
			kind = "SPATIAL"
		}
		for i, p := range ix.Columns {
			c, nonUnique, order := t.Columns[p.Offset], int64(1), "A"
			if ix.Unique {
				nonUnique = 0
			}
			if p.Desc {
				order = "D"
			}
			var prefix any
			if n := t.PrefixLength(p); n >= 0 {
				prefix = int64(n)
			}
			name, expression := keyPartOf(c)
			rows = append(rows, Row{catalogName, t.DB, t.Name, nonUnique, t.DB, ix.Name, int64(i + 1), name, order,
				cardinality(src, t, ix, i+1), prefix, nil, nullable(c), kind, "", ix.Comment, YesNo(!ix.Invisible), expression})
		}
	}
	unordered := func(kind, name, comment string, seq int, c *schema.Column, visible bool) {
		rows = append(rows, Row{catalogName, t.DB, t.Name, int64(1), t.DB, name, int64(seq), c.Name, nil,
			int64(0), nil, nil, nullable(c), kind, "", comment, YesNo(visible), nil})
	}
	for _, ix := range t.Fulltext {
		for i, offset := range ix.Columns {
			unordered("FULLTEXT", ix.Name, ix.Comment, i+1, t.Columns[offset], true)
		}
	}
	for _, ix := range t.Vectors {
		unordered("VECTOR", ix.Name, ix.Comment, 1, t.Columns[ix.Column], !ix.Invisible)
	}
	return rows
}

// nullable is "YES" or nothing.
func nullable(c *schema.Column) string {
	if c.Type.Flag&column.FlagNotNull == 0 {
		return "YES"
	}
	return ""
}

// cardinality estimates the distinct values of the first seq columns of an index.
func cardinality(src Source, t *schema.Table, ix *schema.Index, seq int) int64 {
	st, ok := src.Catalog().Stats(t.ID)
	if !ok {
		return 0
	}
	if ix.Unique && seq == len(ix.Columns) {
		return st.Rows
	}
	n := 1.0
	if k := st.Values.Key(ix.ID); k != nil && seq <= len(k.Prefixes) {
		n = k.Prefixes[seq-1]
	} else if c := st.Values.Column(t.Columns[ix.Columns[0].Offset].ID); c != nil {
		n = c.Distinct
	}
	return int64(min(max(n, 1), float64(st.Rows)))
}

func keyColumnUsage(src *scope) []Row {
	var rows []Row
	src.eachTable(false, func(t *schema.Table) {
		for _, ix := range t.Keys() {
			for i, p := range ix.Columns {
				if c := t.Columns[p.Offset]; ix.Unique && !c.Hidden {
					rows = append(rows, Row{catalogName, t.DB, ix.Name, catalogName, t.DB, t.Name, c.Name, int64(i + 1), nil, nil, nil, nil})
				}
			}
		}
		rows = append(rows, foreignKeyUsage(t)...)
	})
	return slices.DeleteFunc(rows, func(r Row) bool { // as in COLUMNS; STATISTICS shows all columns, as in MySQL
		name := func(i int) string { return strings.ToLower(r[i].(string)) }
		return src.Access().Column(name(4), name(5), name(6))&account.OnTable == 0
	})
}

func tableConstraints(src *scope) []Row {
	var rows []Row
	src.eachTable(false, func(t *schema.Table) {
		for _, ix := range t.Keys() {
			switch {
			case ix.Primary:
				rows = append(rows, Row{catalogName, t.DB, ix.Name, t.DB, t.Name, "PRIMARY KEY", "YES"})
			case ix.Unique:
				rows = append(rows, Row{catalogName, t.DB, ix.Name, t.DB, t.Name, "UNIQUE", "YES"})
			}
		}
		for _, f := range t.ForeignKeys {
			rows = append(rows, Row{catalogName, t.DB, f.Name, t.DB, t.Name, "FOREIGN KEY", "YES"})
		}
		for _, c := range t.Checks {
			rows = append(rows, Row{catalogName, t.DB, c.Name, t.DB, t.Name, "CHECK", YesNo(!c.Idle)})
		}
	})
	return rows
}

func views(src *scope) []Row {
	var rows []Row
	src.eachTable(false, func(t *schema.Table) {
		if v := t.View; v != nil {
			query := ""
			if p, _ := src.Access().Table(strings.ToLower(t.DB), strings.ToLower(t.Name)); p&account.ShowView != 0 {
				query = v.Definition()
			}
			rows = append(rows, Row{catalogName, t.DB, t.Name, query, cmp.Or(v.CheckOption, "NONE"), YesNo(v.IsUpdatable()), v.Definer, v.SecurityType(), v.Charset, v.Collate})
		}
	})
	return rows
}

func engines(Source) []Row {
	return []Row{{"InnoDB", "DEFAULT", "Rows in raft-replicated regions, transactions, savepoints", "YES", "NO", "YES"}}
}

func plugins(Source) []Row {
	var rows []Row
	for _, name := range []string{"mysql_native_password", "caching_sha2_password"} {
		rows = append(rows, Row{name, "1.0", "ACTIVE", "AUTHENTICATION", "2.0", nil, nil, "Scree", name, "Apache-2.0", "FORCE"})
	}
	return rows
}

// TextOrNull returns the value of a column that is NULL instead of empty.
func TextOrNull(s string) any {
	if s == "" {
		return nil
	}
	return s
}

func keywords(Source) []Row {
	var rows []Row
	for _, k := range parser.Keywords {
		reserved := int64(0)
		if k.Reserved {
			reserved = 1
		}
		rows = append(rows, Row{k.Word, reserved})
	}
	return rows
}

func variables(list [][2]string) []Row {
	rows := make([]Row, len(list))
	for i, v := range list {
		rows[i] = Row{v[0], v[1]}
	}
	return rows
}
