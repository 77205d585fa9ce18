package copyto

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/internal/files/export"
	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// The formats.
const (
	formatCSV     = "csv"
	formatParquet = "parquet"
)

// options are those of a statement, with the defaults that follow from its target.
type options struct {
	format      string
	compression export.Compression
	csv         export.CSVFormat
	groupRows   int
	partitionBy []string
	// keepsKeys is set if the files have the columns of partitionBy too.
	keepsKeys bool
	output    objectstore.OutputOptions
}

// option describes an option of COPY.
type option struct {
	format string // that has the option, or empty if all do
	want   string
	// set applies the values, and reports whether they are valid.
	set func(o *options, values []string) bool
}

const (
	defaultGroupRows = 122_880 // as in DuckDB
	groupRowsMax     = 1 << 24
)

var (
	synonyms     = map[string]string{"delim": "delimiter", "sep": "delimiter", "null": "nullstr", "codec": "compression"}
	knownOptions = map[string]option{
		"format": {"", "parquet or csv", single(func(o *options, v string) bool {
			o.format = strings.ToLower(v)
			return o.format == formatCSV || o.format == formatParquet
		})},
		"compression": {"", "snappy, zstd, gzip or uncompressed", single(func(o *options, v string) bool {
			if o.compression = export.Compression(strings.ToLower(v)); o.compression == "none" {
				o.compression = export.Uncompressed
			}
			return slices.Contains([]export.Compression{export.Uncompressed, export.Snappy, export.Gzip, export.Zstd}, o.compression)
		})},
		"partition_by": {"", "a list of columns", func(o *options, values []string) bool {
			o.partitionBy, o.output.Divided = values, true
			return len(values) > 0
		}},
		"write_partition_columns": flag("", func(o *options) *bool { return &o.keepsKeys }),
		"overwrite":               flag("", func(o *options) *bool { return &o.output.Overwrite }),
		"header":                  flag(formatCSV, func(o *options) *bool { return &o.csv.Header }),
		"delimiter": {formatCSV, `one of , ; | ^ ~ and \t`, single(func(o *options, v string) bool {
			if v = strings.ReplaceAll(v, `\t`, "\t"); len(v) != 1 || !strings.Contains(",;|^~\t", v) {
				return false
			}
			o.csv.Delimiter = v[0]
			return true
		})},
		"nullstr": {formatCSV, "text without quotes and line ends", single(func(o *options, v string) bool {
			o.csv.Null = v
			return !strings.ContainsAny(v, "\"\r\n") && utf8.ValidString(v)
		})},
		"row_group_size": {formatParquet, "1 to " + strconv.Itoa(groupRowsMax), single(func(o *options, v string) bool {
			n, err := strconv.Atoi(v)
			o.groupRows = n
			return err == nil && n > 0 && n <= groupRowsMax
		})},
	}
)

func single(set func(o *options, value string) bool) func(*options, []string) bool {
	return func(o *options, values []string) bool { return len(values) == 1 && set(o, values[0]) }
}

// flag is an option that is true if it has no value.
func flag(format string, field func(*options) *bool) option {
	return option{format, "true or false", func(o *options, values []string) bool {
		value := strings.ToLower(strings.Join(values, ","))
		*field(o) = values == nil || value == "true" || value == "1" || value == "on"
		return *field(o) || value == "false" || value == "0" || value == "off"
	}}
}

func invalid(format string, args ...any) error {
	return sqlerr.Errorf(mysql.ErrWrongArguments, "COPY: "+format, args...)
}

func parseOptions(stmt *dialect.CopyStmt) (*options, error) {
	o := &options{csv: export.CSVFormat{Header: true}, groupRows: defaultGroupRows}
	var given []string
	for _, written := range stmt.Options {
		name := cmp.Or(synonyms[written.Name], written.Name)
		switch known, ok := knownOptions[name]; {
		case !ok:
			all := strings.Join(slices.Sorted(maps.Keys(knownOptions)), ", ")
			return nil, invalid("the option %s is not supported: want %s", strings.ToUpper(name), strings.ToUpper(all))
		case slices.Contains(given, name):
			return nil, invalid("the option %s is given twice", strings.ToUpper(name))
		case !known.set(o, written.Values):
			return nil, invalid("invalid value of %s: want %s", strings.ToUpper(name), known.want)
		}
		given = append(given, name)
	}
	if err := o.applyTarget(stmt.Target); err != nil {
		return nil, err
	}
	for _, name := range given {
		if format := knownOptions[name].format; format != "" && format != o.format {
			return nil, invalid("the option %s needs FORMAT %s", strings.ToUpper(name), format)
		}
	}
	if o.csv.Delimiter = cmp.Or(o.csv.Delimiter, ','); strings.IndexByte(o.csv.Null, o.csv.Delimiter) >= 0 {
		return nil, invalid("NULLSTR must not contain the delimiter")
	}
	return o, nil
}

var (
	// formatsByExtension has the extensions that a file may have. No statement can therefore create or replace a part of a backup, a
	// key or a configuration file.
	formatsByExtension = map[string]string{".parquet": formatParquet, ".csv": formatCSV, ".tsv": formatCSV, ".txt": formatCSV}
	compressedSuffixes = map[export.Compression]string{export.Gzip: ".gz", export.Zstd: ".zst"}
)

// applyTarget sets the defaults that follow from the name of the target, and checks that the options agree with it.
func (o *options) applyTarget(target string) error {
	_, name := objectstore.Split(target)
	name = strings.ToLower(name)
	named := export.Uncompressed
	for compression, suffix := range compressedSuffixes {
		if rest, ok := strings.CutSuffix(name, suffix); ok && formatsByExtension[path.Ext(rest)] == formatCSV {
			name, named = rest, compression
		}
	}
	format := formatsByExtension[path.Ext(name)]
	if o.format = cmp.Or(o.format, format, formatCSV); o.format == formatParquet {
		o.compression, o.output.Suffix = cmp.Or(o.compression, export.Snappy), ".parquet"
	} else {
		o.compression = cmp.Or(o.compression, named)
		o.output.Suffix = ".csv" + compressedSuffixes[o.compression]
	}
	switch {
	case o.format == formatCSV && o.compression == export.Snappy:
		return invalid("COMPRESSION snappy needs FORMAT parquet")
	case o.output.Divided:
	case format != o.format || o.format == formatCSV && o.compression != named:
		return invalid("the name of the file must end with %s; only PARTITION_BY writes a directory", o.output.Suffix)
	case path.Ext(name) == ".tsv":
		o.csv.Delimiter = cmp.Or(o.csv.Delimiter, '\t')
	}
	return nil
}

func (o *options) encoder(fields []export.Field, warn func(string)) (export.Encoder, error) {
	if o.format == formatParquet {
		return export.NewParquetEncoder(fields, export.ParquetFormat{GroupRows: o.groupRows, Compression: o.compression, Warn: warn})
	}
	o.csv.Compression = o.compression
	return export.NewCSVEncoder(fields, o.csv), nil
}
