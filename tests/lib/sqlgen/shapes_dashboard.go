package sqlgen

import (
	"fmt"
	"maps"
	"strings"
)

// These shapes are the queries of dashboards: groupings by a truncated time, and distinct counts in them.
func init() {
	maps.Copy(shapes, map[string]func(*Generator) relation{
		"dashboard time series":     (*Generator).timeSeries,
		"dashboard distinct counts": (*Generator).distinctCounts,
	})
}

// timeBuckets truncate the time @, as Grafana, Metabase and Superset do.
var timeBuckets = []string{
	"UNIX_TIMESTAMP(@) DIV 3600 * 3600",
	"FLOOR(UNIX_TIMESTAMP(@) / 900) * 900",
	"FROM_UNIXTIME(CAST(UNIX_TIMESTAMP(@) / 86400 AS SIGNED) * 86400)",
	"STR_TO_DATE(CONCAT(DATE_FORMAT(@, '%Y-%m'), '-01'), '%Y-%m-%d')",
	"STR_TO_DATE(CONCAT(YEARWEEK(@, 3), ' Monday'), '%x%v %W')",
	"DATE_ADD(DATE(@), INTERVAL HOUR(@) HOUR)",
	"DATE(DATE_SUB(@, INTERVAL WEEKDAY(@) DAY))",
	"DATE_FORMAT(CONVERT_TZ(@, 'Europe/Berlin', 'America/St_Johns'), '%Y-%m-%d %H:%i')",
	"IFNULL(DAYNAME(@ + INTERVAL 3 HOUR), 'never')",
}

// timeBucket truncates a time column of t, or times that are spread over the hours after it.
func (g *Generator) timeBucket(t table) value {
	at := t.col(pick(g, "da", "dt", "ts")).sql
	if g.oneIn(2) {
		at = fmt.Sprintf("(%s + INTERVAL %s * %d SECOND)", at, t.col("id").sql, pick(g, 37, 701))
	}
	return value{kind: exact, sql: strings.ReplaceAll(pick(g, timeBuckets...), "@", at)}
}

func (g *Generator) timeSeries() relation {
	t := g.fullScan()
	keys := []value{g.timeBucket(t), pick(g, t.cols...)}
	return groupBy(keys[:1+g.IntN(2)], []value{exactValue("SUM(%s)", t.col("id").sql), g.aggregate(t.cols)}, t.source, "")
}

func (g *Generator) distinctCounts() relation {
	t := g.fullScan()
	counts := []value{exactValue("COUNT(DISTINCT %s)", pick(g, t.cols...).sql), exactValue("SUM(DISTINCT %s)", t.col("d3").sql)}
	return groupBy([]value{pick(g, g.timeBucket(t), pick(g, t.cols...))}, counts[:1+g.IntN(2)], t.source, "")
}
