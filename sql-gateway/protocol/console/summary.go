package console

import (
	"context"
	"database/sql"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// summaryRequest is the body of /api/summary. SQL, DB and Earlier are as for a download. Columns are those of the statement's
// result; only their number and types matter.
type summaryRequest struct {
	SQL     string   `json:"sql"`
	DB      string   `json:"db"`
	Earlier []string `json:"earlier"`
	Columns []column `json:"columns"`
}

// columnSummary describes all values of a column. The smallest, the largest and the distinct ones follow its collation.
type columnSummary struct {
	Rows     int64   `json:"rows"`
	Nulls    int64   `json:"nulls"`
	Distinct int64   `json:"distinct"`
	Smallest *string `json:"smallest"`
	Largest  *string `json:"largest"`
	// Histogram is set for numbers and dates with more than frequentMax values. Other columns have Frequent, in descending order.
	Histogram *histogram      `json:"histogram,omitempty"`
	Frequent  []frequentValue `json:"frequent"`
}

// histogram has the rows in bins of equal width. Dates count as milliseconds since 1970.
type histogram struct {
	Low     float64 `json:"low"`
	Step    float64 `json:"step"`
	Heights []int64 `json:"heights"`
}

type frequentValue struct {
	Value string `json:"value"`
	Rows  int64  `json:"rows"`
}

// These equal the constants of summary.js, which summarizes a result that the page has in full.
const (
	histogramBins = 20
	frequentMax   = 3
)

// summary runs one query that describes each column of a statement's whole result.
func (c *Console) summary(w http.ResponseWriter, r *http.Request) {
	var q summaryRequest
	if err := decode(r, &q); err != nil {
		c.fail(w, err)
		return
	}
	columns, err := c.summarize(r, &q)
	if err != nil {
		c.fail(w, err)
		return
	}
	c.reply(w, http.StatusOK, map[string]any{"columns": columns})
}

func (c *Console) summarize(r *http.Request, q *summaryRequest) ([]columnSummary, error) {
	past := pastOf(q.Earlier)
	if reason := past.whyNotSubquery(q.SQL); reason != "" {
		return nil, fmt.Errorf("%w: the statement is not run again because %s", errBadRequest, reason)
	}
	if len(q.Columns) == 0 {
		return nil, fmt.Errorf("%w: columns is empty: want the columns of the statement's result", errBadRequest)
	}
	ses, err := c.open(r, q.DB, false)
	if err != nil {
		return nil, err
	}
	defer ses.close()
	defer context.AfterFunc(r.Context(), func() { c.server.Kill(ses.id) })()
	rows, err := ses.repeat(r.Context(), past, summaryQuery(q.SQL, q.Columns))
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	return readSummary(rows, len(q.Columns))
}

// summaryQuery returns the query that summarizes a result. It names the columns by position, because their own names may repeat.
// Each column has an operand of a union that groups by its values, which the stores can do.
//
// A row describes some of a column's values: NULL, one frequent value, all others, or a bin. See readSummary for its fields.
func summaryQuery(text string, columns []column) string {
	names, operands := make([]string, len(columns)), make([]string, len(columns))
	for i, c := range columns {
		names[i] = fmt.Sprint("c", i)
		operands[i] = summaryOperand(i, names[i], c.Type)
	}
	if parts := syntax.Parts(text, 0); parts[len(parts)-1].Word == ";" {
		text = text[:parts[len(parts)-1].From]
	}
	// The line break ends a comment, and the limit overrides sql_select_limit.
	return fmt.Sprintf("WITH summarized (%s) AS (%s\n) %s ORDER BY 1, 4 DESC, 2 LIMIT %d",
		strings.Join(names, ", "), text, strings.Join(operands, " UNION ALL "), 2*histogramBins*len(columns))
}

func summaryOperand(index int, name, kind string) string {
	// Values are sent as bytes, because the operands of a union must agree on a collation.
	shown, position := "CAST(LEFT(CAST(%s AS CHAR CHARACTER SET utf8mb4), 300) AS BINARY)", ""
	isOneOf := func(kinds ...string) bool {
		return slices.ContainsFunc(kinds, func(suffix string) bool { return strings.HasSuffix(kind, suffix) })
	}
	switch {
	case isOneOf("INT", "DECIMAL", "FLOAT", "DOUBLE", "YEAR"):
		position = "v + 0e0"
	case isOneOf("DATE", "DATETIME", "TIMESTAMP"):
		position = "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', v) / 1e3"
	case isOneOf("BINARY", "BLOB", "BIT", "GEOMETRY"):
		name = "CAST(" + name + " AS BINARY)"
		shown = "LEFT(%s, 300)"
	case isOneOf("JSON", "VECTOR"):
		name = "CAST(" + name + " AS CHAR CHARACTER SET utf8mb4) COLLATE utf8mb4_bin"
	}
	groups := "(SELECT " + name + " AS v, COUNT(*) AS n FROM summarized GROUP BY 1) g"
	parts := fmt.Sprintf("SELECT v, n, NULL AS low, NULL AS step, NULL AS single, "+
		"IF(v IS NULL, -1, LEAST(ROW_NUMBER() OVER (ORDER BY v IS NULL, n DESC, v), %d)) AS part FROM %s", frequentMax+1, groups)
	if position != "" {
		// Halves do not overflow. If all values are integers, each bin covers equally many.
		const halfRange = "MAX(p) OVER () / 2 - MIN(p) OVER () / 2"
		bounds := fmt.Sprintf("SELECT v, n, p, COUNT(v) OVER () <= %[1]d AS few, MIN(p) OVER () AS low, "+
			"IF(MIN(p = FLOOR(p)) OVER (), CEIL((%[2]s + 0.5) / %[3]d), GREATEST((%[2]s) / %[3]d, 1e-300)) AS step "+
			"FROM (SELECT v, n, %[4]s AS p FROM %[5]s) placed", frequentMax, halfRange, histogramBins/2, position, groups)
		parts = fmt.Sprintf("SELECT v, n, IF(few, NULL, low) AS low, step, IF(few, v, NULL) AS single, "+
			"IF(v IS NULL, -1, LEAST(FLOOR((p / 2 - low / 2) / (step / 2)), %d)) AS part FROM (%s) bounds", histogramBins-1, bounds)
	}
	return fmt.Sprintf("SELECT %d, CAST(part AS SIGNED), COUNT(v), CAST(SUM(n) AS SIGNED), %s, %s, %s, MIN(low), MIN(step) "+
		"FROM (%s) parts GROUP BY part, single", index,
		fmt.Sprintf(shown, "MIN(v)"), fmt.Sprintf(shown, "MIN(MIN(v)) OVER ()"), fmt.Sprintf(shown, "MAX(MAX(v)) OVER ()"), parts)
}

// readSummary reads the result of summaryQuery.
func readSummary(rows *sql.Rows, columns int) ([]columnSummary, error) {
	out := make([]columnSummary, columns)
	for i := range out {
		out[i].Frequent = []frequentValue{}
	}
	for rows.Next() {
		var (
			index, distinct, n       int64
			part                     sql.NullInt64 // the bin, or the rank by frequency; NULL for a date that has no position
			first, smallest, largest []byte
			low, step                sql.NullFloat64 // low is set if part is a bin
		)
		if err := rows.Scan(&index, &part, &distinct, &n, &first, &smallest, &largest, &low, &step); err != nil {
			return nil, err
		}
		if index < 0 || index >= int64(columns) || part.Int64 >= histogramBins || part.Int64 < 0 && distinct > 0 {
			return nil, fmt.Errorf("%w: the statement is not a single query", errBadRequest)
		}
		s := &out[index]
		if s.Rows, s.Distinct = s.Rows+n, s.Distinct+distinct; distinct == 0 {
			s.Nulls = n
			continue
		}
		s.Smallest, s.Largest = new(show(smallest)), new(show(largest))
		switch {
		case low.Valid && part.Valid:
			if s.Histogram == nil {
				s.Histogram = &histogram{Low: low.Float64, Step: step.Float64}
			}
			h := s.Histogram
			h.Heights = slices.Concat(h.Heights, make([]int64, max(int(part.Int64)+1-len(h.Heights), 0)))
			h.Heights[part.Int64] = n
		case !low.Valid && distinct == 1 && len(s.Frequent) < frequentMax:
			s.Frequent = append(s.Frequent, frequentValue{show(first), n})
		}
	}
	return out, rows.Err()
}
