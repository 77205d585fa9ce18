package schema

import (
	"cmp"
	"encoding/json"
	"slices"
	"unicode/utf8"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/tablekey"
)

// Database is a schema.
type Database struct {
	ID      int64  `json:"id"`
	Name    string `json:"name"` // as created; look-ups ignore case
	Charset string `json:"charset"`
	Collate string `json:"collate"`
	// Placement is the placement policy of tables that are created without one.
	Placement string `json:"placement,omitempty"`
}

// Table is a table or view. Immutable once published.
type Table struct {
	ID          int64         `json:"id"`
	DBID        int64         `json:"db_id"`
	DB          string        `json:"db"`
	Name        string        `json:"name"`
	Charset     string        `json:"charset"`
	Collate     string        `json:"collate"`
	Comment     string        `json:"comment"`
	Columns     []*Column     `json:"columns"` // public ones, in order; Column.Offset is the position here
	Indexes     []*Index      `json:"indexes"` // a non-clustered primary key included, a clustered one too (Clustered set, no entries of its own)
	ForeignKeys []*ForeignKey `json:"foreign_keys,omitempty"`
	// ReferencedBy are the foreign keys whose parent the table is. It follows from their tables, and is not stored.
	ReferencedBy []Referrer `json:"-"`
	// IntHandle is the offset of the integer primary key column that is the handle, or -1.
	IntHandle int `json:"int_handle"`
	// CommonHandle: the clustered primary key (Primary index) is the handle. If neither, a hidden _tidb_rowid-like
	// integer handle is allocated.
	CommonHandle bool   `json:"common_handle"`
	MaxColumnID  int64  `json:"max_column_id"`
	MaxIndexID   int64  `json:"max_index_id"`
	AutoIncStart uint64 `json:"auto_inc_start"`
	// AutoIncEra counts how often ALTER TABLE has set the AUTO_INCREMENT counter anew.
	AutoIncEra int64 `json:"auto_inc_era,omitempty"`
	// Partitioning is nil for a table whose keys all have its own id.
	Partitioning *Partitioning `json:"partitioning,omitempty"`
	View         *View         `json:"view,omitempty"`
	// Arrays are the multi-valued indexes: they have an entry for each element of an array, see ElementsOf.
	Arrays []*Index `json:"arrays,omitempty"`
	// Fulltext are the FULLTEXT indexes. Keys has all others, except Vectors.
	Fulltext []*FulltextIndex `json:"fulltext,omitempty"`
	Vectors  []*VectorIndex   `json:"vectors,omitempty"`
	// Inverted: this is the one index of a table that Postings or ElementsOf gives.
	Inverted bool `json:"-"`
	// Virtual tables (information_schema ...) have no keys; their rows come from the session.
	Virtual bool `json:"-"`
	// Files is nil except for the table of a function such as read_parquet.
	Files   *FileSet `json:"-"`
	Created int64    `json:"created"` // unix seconds
	// SchemaTS is the timestamp from which on the table may be read in its present form: a new index has no entries for
	// older snapshots.
	SchemaTS uint64   `json:"schema_ts"`
	Checks   []*Check `json:"checks,omitempty"`
	// Triggers run for each row that a statement changes, in this order.
	Triggers []*Trigger `json:"triggers,omitempty"`
	// JobID is that of the DDL job that reads the rows to change them, 0 without one. Then each row that is written is noted in ChangeLog, the
	// number of a segment of the change log; see ChangeLogPrefix.
	JobID     int64 `json:"job_id,omitempty"`
	ChangeLog int64 `json:"change_log,omitempty"`
	// TTL is nil for a table whose rows do not expire.
	TTL *TTL `json:"ttl,omitempty"`
	// Placement names the table's placement policy; empty: it has none.
	Placement string `json:"placement,omitempty"`
	// Engine is the engine other than InnoDB that the definition names, in lower case. It describes the table at a
	// replication source. Here it only decides whether MATCH needs an index.
	Engine  string         `json:"engine,omitempty"`
	Storage StorageOptions `json:"storage,omitzero"`
	// Deferred are indexes that DISABLE KEYS has put off: they have no entries, and nobody knows of them.
	Deferred []*Index `json:"deferred,omitempty"`
	// Locks are those of LOCK TABLES.
	Locks []TableLock `json:"locks,omitempty"`
	// Rules are those by which the table's expressions are computed.
	Rules Rules `json:"rules,omitempty"`
	// Defaults are those with which the expressions are bound. They are zero, which means binary ones, in a table that got its first
	// expression before CurrentRules. COLLATE clauses carry the meaning of a session with others; see bind.StoredExpr.
	Defaults CollationDefaults `json:"defaults,omitzero"`
	// Unchecked is set from a change of Rules until the rows have been compared with the stored generated columns and the checks.
	Unchecked bool `json:"unchecked,omitempty"`
	// MigrationError says why the last attempt to migrate the table has failed. ALTER TABLE clears it.
	MigrationError string `json:"migration_error,omitempty"`

	memo *memo
}

// View is the definition of a view.
type View struct {
	Select                    string   `json:"select"` // SELECT text, tables qualified with their databases
	Columns                   []string `json:"columns,omitempty"`
	Charset, Collate, Definer string
	// Defaults are zero in a view of a release before 0.9; see Snapshot.EarlierCollations.
	Defaults CollationDefaults `json:"defaults,omitzero"`
	// Algorithm and Security are empty for MySQL's defaults.
	Algorithm string `json:"algorithm,omitempty"`
	Security  string `json:"security,omitempty"`
	// CheckOption is LOCAL or CASCADED, or empty.
	CheckOption string `json:"check_option,omitempty"`
	// BeyondMySQL is set if MySQL would have refused the query for the names or types that it met at the view's creation.
	// Package beyond knows what the text alone shows.
	BeyondMySQL bool `json:"beyond_mysql,omitempty"`
	// Materialized is nil for an ordinary view.
	Materialized *Materialization `json:"materialized,omitempty"`
}

// AlgorithmName is UNDEFINED, MERGE or TEMPTABLE. Views are planned alike whatever it says.
func (v *View) AlgorithmName() string { return cmp.Or(v.Algorithm, "UNDEFINED") }

// SecurityType is DEFINER or INVOKER.
func (v *View) SecurityType() string { return cmp.Or(v.Security, "DEFINER") }

// Column is a column of a table.
type Column struct {
	ID      int64           `json:"id"` // unique in the table for ever
	Name    string          `json:"name"`
	Offset  int             `json:"offset"`
	Type    *tipb.FieldType `json:"type"`
	Comment string          `json:"comment"`
	// HasDefault: DEFAULT was given. DefaultNull / Default (text) / DefaultExpr ("CURRENT_TIMESTAMP(n)" or "(now(n))") say which.
	HasDefault  bool   `json:"has_default"`
	DefaultNull bool   `json:"default_null"`
	Default     string `json:"default"` // see MarshalJSON
	DefaultExpr string `json:"default_expr"`
	OnUpdateNow bool   `json:"on_update_now"`
	// DefaultUTC is the moment of a constant TIMESTAMP default; Default has it in the zone of the session that defined it. Earlier
	// releases ignore the field and do not keep it. Without it, Default is read in the zone of the session that uses it.
	DefaultUTC string `json:"default_utc,omitempty"`
	// DefaultGenerated is the expression of DEFAULT (expr), as ExprText prints it.
	DefaultGenerated string `json:"default_generated,omitempty"`
	// DefaultCollation is that of the literals in DefaultGenerated, see Generated.Collation.
	DefaultCollation string `json:"default_collation,omitempty"`
	// AutoRandom is nil for columns that are not AUTO_RANDOM.
	AutoRandom *AutoRandom `json:"auto_random,omitempty"`
	Generated  *Generated  `json:"generated,omitempty"`
	// Hidden: a generated column that stands for an expression in an index. No statement can name it.
	Hidden bool `json:"hidden,omitempty"`
	// Invisible: * does not stand for the column, nor is it in a row that is written without a list of columns.
	Invisible bool `json:"invisible,omitempty"`
	// Elements is what a multi-valued index makes of the elements of a hidden column, which is JSON; nil for others.
	Elements *tipb.FieldType `json:"elements,omitempty"`
	// OrigDefault is the encoded datum (datum.AppendValue) that rows written before ADD COLUMN read.
	OrigDefault []byte `json:"orig_default,omitempty"`
}

// columnRecord is the stored form of a column.
type columnRecord struct {
	*plainColumn
	// DefaultBytes is a Default that is no UTF-8, which JSON texts have to be.
	DefaultBytes []byte `json:"default_bytes,omitempty"`
}

type plainColumn Column

// MarshalJSON implements json.Marshaler.
func (c *Column) MarshalJSON() ([]byte, error) {
	r := columnRecord{plainColumn: new(plainColumn(*c))}
	r.Type = storedType(c.Type)
	if !utf8.ValidString(c.Default) {
		r.DefaultBytes = []byte(c.Default)
	}
	return json.Marshal(r)
}

// UnmarshalJSON implements json.Unmarshaler.
func (c *Column) UnmarshalJSON(b []byte) error {
	r := columnRecord{plainColumn: (*plainColumn)(c)}
	if err := json.Unmarshal(b, &r); err != nil {
		return err
	}
	if c.Type = storedType(c.Type); r.DefaultBytes != nil {
		c.Default = string(r.DefaultBytes)
	}
	return nil
}

// Index is an index of a table.
type Index struct {
	ID        int64         `json:"id"`
	Name      string        `json:"name"`
	Unique    bool          `json:"unique"`
	Primary   bool          `json:"primary"`
	Clustered bool          `json:"clustered"` // the primary key that is the handle
	Columns   []IndexColumn `json:"columns"`
	Comment   string        `json:"comment"`
	// Invisible: it is kept up to date, and queries do not use it unless use_invisible_indexes is on in optimizer_switch.
	Invisible bool `json:"invisible,omitempty"`
	// Implicit: a foreign key needed it. It goes when there is another one that serves the key.
	Implicit bool `json:"implicit,omitempty"`
}

// IndexColumn is a key part.
type IndexColumn struct {
	Offset int `json:"offset"` // of the column in Table.Columns
	Length int `json:"length"` // prefix length in characters, -1 = whole
	// Desc is set if the part was declared DESC. It does not affect the keys.
	Desc bool `json:"desc,omitempty"`
	// StoredDesc is set if the keys have the part in descending form, see descending.go.
	StoredDesc bool `json:"stored_desc,omitempty"`
}

// isWhole reports whether the part is all of the column at an offset.
func (p IndexColumn) isWhole(offset int) bool { return p.Offset == offset && p.Length == wholeColumn }

// HasWhole reports whether the entries of the index have all of the column at an offset, and not only a prefix.
func (ix *Index) HasWhole(offset int) bool {
	return slices.ContainsFunc(ix.Columns, func(p IndexColumn) bool { return p.isWhole(offset) })
}

// HandleColumns are the offsets of the columns that make the handle; nil for a hidden row id.
func (t *Table) HandleColumns() []int {
	if t.IntHandle >= 0 {
		return []int{t.IntHandle}
	}
	if !t.CommonHandle {
		return nil
	}
	for _, ix := range t.Indexes {
		if ix.Clustered {
			offs := make([]int, len(ix.Columns))
			for i, c := range ix.Columns {
				offs[i] = c.Offset
			}
			return offs
		}
	}
	return nil
}

// IsAutoIncrement reports whether rows without a value for the column get a number.
func (c *Column) IsAutoIncrement() bool { return c.Type.Flag&column.FlagAutoIncr != 0 }

// IsString reports whether the column holds texts or bytes.
func (c *Column) IsString() bool { return isString(c.Type.Tp) }

// AutoColumn is the AUTO_INCREMENT column, or nil.
func (t *Table) AutoColumn() *Column {
	i := slices.IndexFunc(t.Columns, func(c *Column) bool { return c.Type.Flag&column.FlagAutoIncr != 0 })
	if i < 0 {
		return nil
	}
	return t.Columns[i]
}

// ChangeLogPrefix is the prefix of the keys to be written, nil for a table without a job.
func (t *Table) ChangeLogPrefix() []byte {
	if t.JobID == 0 {
		return nil
	}
	return tablekey.IndexPrefix(t.ID, -t.ChangeLog)
}

// TemporaryFirst is the least id of a temporary table. Those of others are counted from firstID.
const TemporaryFirst = 1 << 48

// IsTemporary reports whether a table id is one of a temporary table.
func IsTemporary(id int64) bool { return id >= TemporaryFirst }

// ColumnByID returns the column with the given ID, or nil.
func (t *Table) ColumnByID(id int64) *Column {
	if i := slices.IndexFunc(t.Columns, func(c *Column) bool { return c.ID == id }); i >= 0 {
		return t.Columns[i]
	}
	return nil
}

// PrimaryKey returns the index that is declared as the primary key, or nil.
func (t *Table) PrimaryKey() *Index {
	if i := slices.IndexFunc(t.Indexes, func(ix *Index) bool { return ix.Primary }); i >= 0 {
		return t.Indexes[i]
	}
	return nil
}
