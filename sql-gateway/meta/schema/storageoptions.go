package schema

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
)

// StorageOptions configure InnoDB, and have no effect here. They are reported, so that schema tools find what they have
// declared. Release 0.7.0 drops them when it alters the table. Zero values mean the default.
type StorageOptions struct {
	RowFormat     string `json:"row_format,omitempty"` // a value of rowFormats
	KeyBlockSize  uint64 `json:"key_block_size,omitempty"`
	MinRows       uint64 `json:"min_rows,omitempty"`
	MaxRows       uint64 `json:"max_rows,omitempty"`
	AvgRowLength  uint64 `json:"avg_row_length,omitempty"`
	SamplePages   uint64 `json:"sample_pages,omitempty"`
	AutoRecalc    string `json:"auto_recalc,omitempty"` // 0 or 1
	Checksum      uint64 `json:"checksum,omitempty"`
	DelayKeyWrite uint64 `json:"delay_key_write,omitempty"`
}

// rowFormats are those that InnoDB has.
var rowFormats = map[uint64]string{
	ast.RowFormatDynamic: "DYNAMIC", ast.RowFormatCompact: "COMPACT", ast.RowFormatRedundant: "REDUNDANT",
	ast.RowFormatCompressed: "COMPRESSED",
}

// set applies an option, if it is one of s. Values that MySQL refuses become the default, or the greatest valid one.
func (s *StorageOptions) set(o *ast.TableOption) {
	const most = 1<<32 - 1
	switch n := o.UintValue; o.Tp {
	case ast.TableOptionRowFormat:
		s.RowFormat = rowFormats[n]
	case ast.TableOptionKeyBlockSize:
		if s.KeyBlockSize = 0; slices.Contains([]uint64{1, 2, 4, 8, 16}, n) {
			s.KeyBlockSize = n
		}
	case ast.TableOptionMinRows:
		s.MinRows = n
	case ast.TableOptionMaxRows:
		s.MaxRows = min(n, most)
	case ast.TableOptionAvgRowLength:
		s.AvgRowLength = min(n, most)
	case ast.TableOptionStatsSamplePages:
		s.SamplePages = min(n, 1<<16-1)
	case ast.TableOptionStatsAutoRecalc:
		if s.AutoRecalc = ""; !o.Default {
			s.AutoRecalc = fmt.Sprint(min(n, 1))
		}
	case ast.TableOptionCheckSum, ast.TableOptionTableCheckSum:
		s.Checksum = min(n, 1)
	case ast.TableOptionDelayKeyWrite:
		s.DelayKeyWrite = min(n, 1)
	}
}

// Format returns the ROW_FORMAT of information_schema.TABLES.
func (s StorageOptions) Format() string {
	if s.RowFormat == "" && s.KeyBlockSize > 0 {
		return "Compressed"
	}
	name := cmp.Or(s.RowFormat, "DYNAMIC")
	return name[:1] + strings.ToLower(name[1:])
}

// list returns name=value for those of the named options that are set.
func (s StorageOptions) list(names string) (out []string) {
	values := map[string]any{
		"row_format": s.RowFormat, "key_block_size": s.KeyBlockSize, "min_rows": s.MinRows, "max_rows": s.MaxRows,
		"avg_row_length": s.AvgRowLength, "stats_sample_pages": s.SamplePages, "stats_auto_recalc": s.AutoRecalc,
		"checksum": s.Checksum, "delay_key_write": s.DelayKeyWrite,
	}
	for name := range strings.FieldsSeq(names) {
		if v := values[strings.ToLower(name)]; v != "" && v != uint64(0) {
			out = append(out, fmt.Sprint(name, "=", v))
		}
	}
	return out
}

// CreateOptions returns the words of CREATE_OPTIONS in information_schema.TABLES.
func (s StorageOptions) CreateOptions() []string {
	return s.list("max_rows min_rows avg_row_length row_format stats_sample_pages stats_auto_recalc " +
		"KEY_BLOCK_SIZE checksum delay_key_write")
}

// storageText returns the options for CREATE TABLE. It hides them if InnoDB could refuse them for t, or if always is set.
func (t *Table) storageText(always bool) string {
	s := t.Storage
	list := s.list("MIN_ROWS MAX_ROWS AVG_ROW_LENGTH STATS_AUTO_RECALC STATS_SAMPLE_PAGES CHECKSUM " +
		"DELAY_KEY_WRITE ROW_FORMAT KEY_BLOCK_SIZE")
	if len(list) == 0 {
		return ""
	}
	refused := s.KeyBlockSize > 0 && s.Format() != "Compressed" ||
		(s.RowFormat == "COMPACT" || s.RowFormat == "REDUNDANT") && t.hasLongKeyPart() ||
		s.Format() == "Compressed" && t.mayOverflowBlock(cmp.Or(s.KeyBlockSize, 8))
	return hiddenIf(always || refused, " "+strings.Join(list, " "))
}

// allOptions returns the options of an ALTER TABLE that replaces all others with s.
func (s StorageOptions) allOptions() string {
	pages := "DEFAULT"
	if s.SamplePages > 0 {
		pages = fmt.Sprint(s.SamplePages)
	}
	return fmt.Sprintf("MIN_ROWS=%d MAX_ROWS=%d AVG_ROW_LENGTH=%d STATS_AUTO_RECALC=%s STATS_SAMPLE_PAGES=%s CHECKSUM=%d "+
		"DELAY_KEY_WRITE=%d ROW_FORMAT=%s KEY_BLOCK_SIZE=%d", s.MinRows, s.MaxRows, s.AvgRowLength, cmp.Or(s.AutoRecalc, "DEFAULT"),
		pages, s.Checksum, s.DelayKeyWrite, cmp.Or(s.RowFormat, "DEFAULT"), s.KeyBlockSize)
}

// hasLongKeyPart reports whether an index has a column beyond the limit of InnoDB's older row formats.
func (t *Table) hasLongKeyPart() bool {
	const partBytesMax = 767
	for _, ix := range t.withDeferred() {
		for _, p := range ix.Columns {
			c, length := t.Columns[p.Offset], t.PrefixLength(p)
			if length < 0 {
				length = int(c.Type.Flen)
			}
			if c.IsString() && c.bytesOf(length) > partBytesMax {
				return true
			}
		}
	}
	return false
}

// bytesOf returns the greatest size of so many characters of c.
func (c *Column) bytesOf(characters int) int {
	if set := charset.Find(c.Type.Charset); set != nil {
		return characters * set.MaxLen
	}
	return characters
}

// mayOverflowBlock reports whether a row or an index entry may be too long for a compressed page of InnoDB. It overestimates.
func (t *Table) mayOverflowBlock(kilobytes uint64) bool {
	const inlineMax, pointer, scalar, overhead, rowMax = 255, 41, 10, 200, 8000
	size := overhead
	for _, c := range t.Columns {
		switch n := c.bytesOf(int(c.Type.Flen)); {
		case c.Type.Tp == column.TypeDecimal:
			size += n/2 + scalar
		case c.IsString() && n >= 0 && n <= inlineMax:
			size += n + scalar
		case c.IsString(), c.Type.Tp == column.TypeJSON, column.IsGeometry(c.Type), column.IsVector(c.Type):
			size += pointer
		default:
			size += scalar
		}
	}
	longest, primary := 0, 0
	for _, ix := range t.withDeferred() {
		entry := 0
		for _, p := range ix.Columns {
			c, length := t.Columns[p.Offset], t.PrefixLength(p)
			if length < 0 {
				length = int(c.Type.Flen)
			}
			entry += c.bytesOf(length) + scalar
		}
		if ix.Primary {
			primary = entry
		} else {
			longest = max(longest, entry)
		}
	}
	block := int(kilobytes) << 10
	return size+primary > min(block, rowMax) || overhead+2*(primary+longest) > block // an inner page holds at least two entries
}
