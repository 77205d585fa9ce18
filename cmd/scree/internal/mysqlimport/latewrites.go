package mysqlimport

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// WritesSince describes what has been changed in the databases of the source since a position of its log, such as Cutover.End. It
// needs no cluster.
func WritesSince(ctx context.Context, source *Source, since string) (writes []string, err error) {
	file, offset, _ := strings.Cut(since, ":")
	if _, err := strconv.ParseUint(offset, 10, 64); err != nil {
		return nil, fmt.Errorf("%q is not a position of the form FILE:OFFSET", since)
	}
	from := source.connect(&operation{ctx: ctx})
	defer from.disconnect()
	databases, files := source.databases(from), from.list("SHOW BINARY LOGS")
	first := slices.Index(files, file)
	if first < 0 {
		return nil, cmp.Or(from.err, fmt.Errorf("the source has no log file %s, so its changes since then are unknown", file))
	}
	for _, name := range files[first:] {
		query := "SHOW BINLOG EVENTS IN " + quoteText(name)
		if name == file {
			query += " FROM " + offset
		}
		const typeColumn, infoColumn = 2, 5
		from.each(query, func(row []sql.RawBytes) error {
			if w := describeWrite(string(row[typeColumn]), string(row[infoColumn]), databases); w != "" && !slices.Contains(writes, w) {
				writes = append(writes, w)
			}
			return nil
		})
	}
	return writes, from.err
}

// describeWrite describes an event of SHOW BINLOG EVENTS that may change one of the databases. It returns "" for any other.
func describeWrite(kind, info string, databases []string) string {
	if kind == "Query" && strings.HasPrefix(info, "XA COMMIT ") { // its rows were logged at XA PREPARE, which may be earlier
		return fmt.Sprintf("statement %q, which may have changed any database", info)
	}
	for _, db := range databases {
		switch {
		case kind == "Table_map" && strings.Contains(info, " ("+db+"."):
			return "rows of table " + strings.TrimSuffix(info[strings.Index(info, " (")+len(" ("):], ")")
		case strings.Contains(strings.ToLower(kind), "query") && kind != "Rows_query" && strings.Contains(info, db):
			return fmt.Sprintf("statement %.200q", info)
		}
	}
	return ""
}
