package sqlgen

// MaterializedViews are created in Scree only. Any generated query may read them.
var MaterializedViews = []string{
	"CREATE MATERIALIZED VIEW by_keys AS SELECT i, sg, sb, ts, d2, COUNT(*) n, " +
		"SUM(u) su, AVG(d3) ad, SUM(r) sr, MIN(b) mb, MAX(sa) ms, MAX(dt) md FROM t1 GROUP BY i, sg, sb, ts, d2",
	"CREATE MATERIALIZED VIEW by_dimension AS SELECT d.sa, d.da, f.p4, " +
		"SUM(f.u) su, AVG(f.d3) ad, SUM(f.r) sr, MIN(f.b) mb, MAX(f.sa) ms, MAX(f.dt) md " +
		"FROM t1 f JOIN t3 d ON f.p3 = d.id GROUP BY 1, 2, 3",
	"CREATE MATERIALIZED VIEW by_optional_dimension AS SELECT d.sa, d.da, COUNT(DISTINCT f.p4) n, " +
		"SUM(f.u) su, AVG(f.d3) ad, SUM(f.r) sr, MIN(f.b) mb, MAX(f.sa) ms, MAX(f.dt) md, VAR_POP(f.r) vr " +
		"FROM t1 f LEFT JOIN t3 d ON f.p3 = d.id GROUP BY 1, 2",
}

// viewRollup groups and filters by functions of the keys of a materialized view.
func (g *Generator) viewRollup() relation {
	t := g.table(tables[0])
	s, keys := t.source, scope{t.col("i"), t.col("sg"), t.col("sb"), t.col("ts"), t.col("d2")}
	if g.oneIn(2) {
		d := g.table(tables[2])
		on := d.col("id").sql + " = " + t.col("p3").sql
		s, keys = join(d.source, pick(g, "JOIN", "RIGHT JOIN"), s, on), scope{d.col("sa"), d.col("da"), t.col("p4")}
	}
	of := func(function, name string) value {
		return t.col(name).grouped().withSQL("%s(%s)", function, t.col(name).sql)
	}
	measure := func() value {
		return pick(g, exactValue("COUNT(*)"), of("COUNT", "u"), of("SUM", "u"), of("AVG", "u"), of("SUM", "d3"), of("AVG", "d3"),
			of("SUM", "r"), of("MIN", "b"), of("MAX", "sa"), of("MAX", "dt"), g.aggregate(keys),
			value{kind: double}.withSQL("%s(%s)", pick(g, "VAR_POP", "STDDEV_SAMP"), t.col("r").sql))
	}
	r := groupBy(g.exprs(keys, g.IntN(3)), []value{measure(), measure()}, s, pick(g, "", " WHERE "+g.predicate(keys, 1)))
	r.rounds = true // a view combines the rounded variances of its groups
	return r
}
