package schema

import (
	"fmt"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/duration"
	"github.com/pingcap/tidb/pkg/parser/format"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/sqlquote"
)

// TTL is the time to live of a table's rows: they expire an interval after the time in a column. Package ttl deletes them.
type TTL struct {
	// Column is the id of the column.
	Column int64 `json:"column"`
	// Interval and Unit are those of INTERVAL in SQL.
	Interval string `json:"interval"`
	Unit     string `json:"unit"`
	Enable   bool   `json:"enable"`
	// JobInterval is the time from the start of one job to the next, as TTL_JOB_INTERVAL was given.
	JobInterval string `json:"job_interval"`
}

// defaultTTLJobInterval is TiDB's.
const defaultTTLJobInterval = "1h"

// Every is JobInterval as a duration.
func (t *TTL) Every() time.Duration {
	d, err := duration.ParseDuration(t.JobInterval) // the parser has checked it
	if err != nil {
		return time.Hour
	}
	return d
}

// TTLColumn is the column that the rows' time to live counts from; nil: they do not expire.
func (t *Table) TTLColumn() *Column {
	if t.TTL == nil {
		return nil
	}
	for _, c := range t.Columns {
		if c.ID == t.TTL.Column {
			return c
		}
	}
	return nil
}

// ttlText is the part of SHOW CREATE TABLE, as TiDB writes it.
func (t *Table) ttlText() string {
	c := t.TTLColumn()
	if c == nil {
		return ""
	}
	enable := "OFF"
	if t.TTL.Enable {
		enable = "ON"
	}
	return fmt.Sprintf(" /*T![ttl] TTL=%s + INTERVAL %s %s */ /*T![ttl] TTL_ENABLE='%s' */ /*T![ttl] TTL_JOB_INTERVAL='%s' */",
		sqlquote.Identifier(c.Name), t.TTL.Interval, t.TTL.Unit, enable, t.TTL.JobInterval)
}

// Errors of TiDB.
const (
	codeTTLColumnType  = 8148
	codeTTLColumnDrop  = 8149
	codeNoTTL          = 8150
	CodeTemporaryTTL   = 8151
	codeReferencedTTL  = 8152
	messageTTLColumn   = "Field '%s' is of a not supported type for TTL config, expect DATETIME, DATE or TIMESTAMP"
	messageReferredTTL = "Set TTL for a table referenced by foreign key is not allowed"
)

// TTLError makes one of TiDB's errors about TTL.
func TTLError(code uint16, text string, args ...any) error {
	return &mysql.SQLError{Code: code, State: mysql.DefaultMySQLState, Message: fmt.Sprintf(text, args...)}
}

// ttlOptions are those of one statement. The column is looked up when the table has all of its columns.
type ttlOptions struct {
	ttl         *TTL
	column      string
	enable      *bool
	jobInterval *string
}

// ttlOption takes an option about the time to live; ok is false for others.
func (b *tableBuilder) ttlOption(o *ast.TableOption) (ok bool, err error) {
	switch o.Tp {
	case ast.TableOptionTTL:
		var text strings.Builder
		if err := o.Value.Restore(format.NewRestoreCtx(format.RestoreStringSingleQuotes|format.RestoreStringEscapeBackslash|format.RestoreStringWithoutCharset, &text)); err != nil {
			return true, err
		}
		b.ttl.ttl = &TTL{Interval: text.String(), Unit: o.TimeUnitValue.Unit.String(), Enable: true, JobInterval: defaultTTLJobInterval}
		b.ttl.column = o.ColumnName.Name.O
	case ast.TableOptionTTLEnable:
		b.ttl.enable = &o.BoolValue
	case ast.TableOptionTTLJobInterval:
		b.ttl.jobInterval = &o.StrValue
	default:
		return false, nil
	}
	return true, nil
}

// finishTTL gives the table the time to live that the statement's options describe, and checks it with the columns.
func (b *tableBuilder) finishTTL() error {
	o := b.ttl
	if o.ttl != nil {
		c := b.Table.Column(o.column)
		if c == nil {
			return NewError(mysql.ErrBadField, o.column, "TTL config")
		}
		if o.ttl.Column = c.ID; b.Table.TTL != nil {
			o.ttl.Enable, o.ttl.JobInterval = b.Table.TTL.Enable, b.Table.TTL.JobInterval
		}
		b.Table.TTL = o.ttl
	}
	if b.Table.TTL == nil {
		switch {
		case o.enable != nil:
			return TTLError(codeNoTTL, "Cannot set TTL_ENABLE on a table without TTL config")
		case o.jobInterval != nil:
			return TTLError(codeNoTTL, "Cannot set TTL_JOB_INTERVAL on a table without TTL config")
		}
		return nil
	}
	ttl := *b.Table.TTL
	if o.enable != nil {
		ttl.Enable = *o.enable
	}
	if o.jobInterval != nil {
		ttl.JobInterval = *o.jobInterval
	}
	b.Table.TTL = &ttl
	if c := b.Table.TTLColumn(); !isTime(c.Type) || c.Type.Tp == column.TypeDuration {
		return TTLError(codeTTLColumnType, messageTTLColumn, c.Name)
	}
	if o.ttl != nil && b.old != nil && len(b.old.ReferencedBy) > 0 {
		return TTLError(codeReferencedTTL, messageReferredTTL)
	}
	return nil
}

// keepsTTLColumn refuses to drop the column that the time to live counts from.
func (a *Alteration) keepsTTLColumn(col *Column) error {
	if a.Table.TTLColumn() == col {
		return TTLError(codeTTLColumnDrop, "Cannot drop column '%s': needed by TTL config", col.Name)
	}
	return nil
}
