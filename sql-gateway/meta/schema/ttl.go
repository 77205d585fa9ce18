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
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// TTL is a table's time-to-live setting: a row expires a fixed interval after the time in one of its columns. Package ttl deletes
// expired rows.
type TTL struct {
	// Column is the ID of the time column.
	Column int64 `json:"column"`
	// Interval and Unit are the operands of INTERVAL, as SQL text.
	Interval string `json:"interval"`
	Unit     string `json:"unit"`
	Enable   bool   `json:"enable"`
	// JobInterval is the text of TTL_JOB_INTERVAL: the time between the starts of consecutive jobs.
	JobInterval string `json:"job_interval"`
}

// defaultTTLJobInterval is the same as TiDB's default.
const defaultTTLJobInterval = "1h"

// Every returns JobInterval as a duration.
func (t *TTL) Every() time.Duration {
	d, err := duration.ParseDuration(t.JobInterval) // the parser has checked it
	if err != nil {
		return time.Hour
	}
	return d
}

// TTLColumn returns the time column of the table's TTL, or nil if the table has no TTL.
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

// ttlText returns the TTL options for SHOW CREATE TABLE, in TiDB's format.
func (t *Table) ttlText() string {
	c := t.TTLColumn()
	if c == nil {
		return ""
	}
	enable := "OFF"
	if t.TTL.Enable {
		enable = "ON"
	}
	return tidbOption("ttl", fmt.Sprintf("TTL=%s + INTERVAL %s %s", sqlquote.Identifier(c.Name), t.TTL.Interval, t.TTL.Unit)) +
		tidbOption("ttl", "TTL_ENABLE='"+enable+"'") + tidbOption("ttl", "TTL_JOB_INTERVAL='"+t.TTL.JobInterval+"'")
}

// TiDB's error codes and messages.
const (
	codeTTLColumnType  = 8148
	codeTTLColumnDrop  = 8149
	codeNoTTL          = 8150
	CodeTemporaryTTL   = 8151
	codeReferencedTTL  = 8152
	messageTTLColumn   = "Field '%s' is of a not supported type for TTL config, expect DATETIME, DATE or TIMESTAMP"
	messageReferredTTL = "Set TTL for a table referenced by foreign key is not allowed"
)

// ttlOptions collects the TTL options of one statement. finishTTL resolves the column once the table's columns are final.
type ttlOptions struct {
	ttl         *TTL
	column      string
	enable      *bool
	jobInterval *string
}

// ttlOption records a TTL option. ok is false for other options.
func (b *tableBuilder) ttlOption(o *ast.TableOption) (ok bool, err error) {
	switch o.Tp {
	case ast.TableOptionTTL:
		var text strings.Builder
		flags := format.RestoreStringSingleQuotes | format.RestoreStringEscapeBackslash | format.RestoreStringWithoutCharset
		if err := o.Value.Restore(format.NewRestoreCtx(flags, &text)); err != nil {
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

// finishTTL applies the statement's TTL options to the table and validates the time column.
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
			return sqlerr.Errorf(codeNoTTL, "Cannot set TTL_ENABLE on a table without TTL config")
		case o.jobInterval != nil:
			return sqlerr.Errorf(codeNoTTL, "Cannot set TTL_JOB_INTERVAL on a table without TTL config")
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
	c := b.Table.TTLColumn()
	if c == nil {
		return sqlerr.Errorf(codeTTLColumnDrop, "Cannot drop column '%s': needed by TTL config", b.old.TTLColumn().Name)
	}
	if !isTime(c.Type) || c.Type.Tp == column.TypeDuration {
		return sqlerr.Errorf(codeTTLColumnType, messageTTLColumn, c.Name)
	}
	if o.ttl != nil && b.old != nil && len(b.old.ReferencedBy) > 0 {
		return sqlerr.Errorf(codeReferencedTTL, messageReferredTTL)
	}
	return nil
}
