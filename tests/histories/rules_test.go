package histories

import (
	"regexp"
	"slices"
	"strings"
)

// rule names statements that are not generated, because more than one result is right, or because docs/reference/limitations.md
// lists a difference from MySQL. A fault of Scree is never a reason for a rule.
type rule struct{ name, reason string }

// The rules of the schedule.
var (
	lockWait = &rule{"lock wait",
		"The plans decide which rows and gaps of a table are locked, so only one of the servers might wait. Rivals test the waits."}
	levelWithinTransaction = &rule{"level within a transaction",
		"The schedule keeps one isolation level for a session and its open transaction."}
	uncertainSnapshot = &rule{"uncertain snapshot",
		"MySQL takes the snapshot when a plan first reads a row. If a transaction has also written a table that others have changed " +
			"since, it may see two rows with one unique key, and the index that it reads decides which it finds."}
	partlyLockingRead = &rule{"partly locking read",
		"MySQL's plan decides whether the unlocked tables of a locking read take the snapshot before or after a wait."}
	changeInQuery = &rule{"change within a query",
		"If a query calls a change, MySQL's binlog_format decides whether that reads its other tables from the snapshot."}
)

// The rules of definitions.
var (
	cascadedSpelling = &rule{"cascaded spelling",
		"Documented: after a change of letter case, ON UPDATE CASCADE gives all children the parent's spelling."}
	nullFromTrigger = &rule{"NULL from a trigger",
		"If a trigger sets a NOT NULL column to NULL under IGNORE, MySQL drops that row and all later ones without an error."}
	automaticColumnInTrigger = &rule{"automatic column in a trigger",
		"MySQL applies ON UPDATE CURRENT_TIMESTAMP before or after the BEFORE triggers, depending on the plan."}
	prefixOfSeveralLevels = &rule{"prefix of several levels",
		"MySQL cuts the bound of a range to the prefix, and so misses rows if letter case only breaks ties: 'aB' <= 'abc'."}
	virtualColumnInTrigger = &rule{"virtual column in a trigger",
		"MySQL may compute NEW and OLD of a virtual column from the defaults of its inputs, if the statement does not read those."}
	cascadeUnderUpdate = &rule{"cascade under an update",
		"InnoDB corrupts its indexes if a BEFORE UPDATE trigger or an assigned function cascades to the row that is being updated. " +
			"These cases run only without MySQL."}
	rankOfExpression = &rule{"unique expression that is never NULL",
		"Documented: if a row conflicts on several unique keys, MySQL tries such a key earlier. Its manual leaves the order open."}
	copiedInstant = &rule{"copied instant",
		"Documented: when MySQL copies a table, it moves the second of two equal times to the first."}
	partitionedArrayIndex = &rule{"partitioned array index",
		"Documented: partitioned tables cannot have indexes on JSON arrays."}
	partitionedGeometry = &rule{"partitioned geometry",
		"Documented: as in MySQL, partitioned tables cannot have geometry columns."}
	addedGeometry = &rule{"added geometry",
		"MySQL ignores the default of a new NOT NULL geometry column, and fails with error 1138 if the table has rows."}
	zoneOfView = &rule{"zone of a view",
		"Documented: a materialized view keeps the time zone of its creation, but the reference's plain view uses the reader's."}
)

// The rules of changes and queries.
var (
	nullInUniqueKey = &rule{"NULL in a unique key",
		"MySQL finds no rows for <=> with a subquery that returns NULL, if it reads them by a unique key."}
	sortByVirtualColumn = &rule{"sort by a virtual column",
		"In UPDATE and DELETE, MySQL may sort by a virtual column that it has not computed, and so changes the wrong rows."}
	joinOnGeneratedColumn = &rule{"join on a generated column",
		"If a joined UPDATE changes a generated column of its join condition, MySQL looks for further matches with the new value."}
	antiJoinOfView = &rule{"anti-join of a view",
		"With LEFT JOIN to a view of a join or of partitions, MySQL's IS NULL may select rows that its own join matches."}
	indexUnderUpdate = &rule{"index under a joined update",
		"If a joined UPDATE scans an index on a generated column that it changes, MySQL meets rows again and repeats their triggers."}
	zeroDate = &rule{"zero date",
		"Documented: ALTER TABLE keeps the zero date that IGNORE has stored for NULL, but MySQL refuses to copy it."}
	nullFromJoin = &rule{"NULL from a join",
		"If MySQL buffers the rows of a joined UPDATE, it may store 0 for NULL in a NOT NULL column, even in strict mode."}
	unlockedRead = &rule{"unlocked read before a wait",
		"Under READ COMMITTED, as in MySQL, a statement that waits need not see the rival's changes of rows that it only reads."}
	duplicateInCascade = &rule{"duplicate in a cascade",
		"InnoDB cascades a new key before it checks it. If it is a duplicate in the child too, even IGNORE and handlers cannot " +
			"suppress the error (1761)."}
	unchangedUpsert = &rule{"count of an unchanged upsert",
		"MySQL counts 1 for a row that ON DUPLICATE KEY UPDATE leaves unchanged, against its manual, if a trigger has restored the " +
			"row, or if NULL replaces NULL in a column with a default. Only the count is not compared."}
)

// statementRules apply to each execution of a change or query, because DDL may have come between two of them.
var statementRules = []struct {
	*rule
	applies func(g *generator, d *draft, u usage) bool
}{
	{&rule{"NULL over NULL",
		"If a column has a default, MySQL takes NULL for a change from NULL, and applies ON UPDATE CURRENT_TIMESTAMP."},
		func(g *generator, d *draft, _ usage) bool {
			return slices.ContainsFunc(d.assigned, (*column).isNullableWithDefault) &&
				slices.ContainsFunc(g.tablesOf(d.targets), (*relation).hasAutomaticColumn)
		}},
	{&rule{"locking read of a materialized view",
		"It locks the latest rows behind the view. The reference has a plain view instead, whose groups are those of the snapshot."},
		func(g *generator, d *draft, u usage) bool {
			return d.locking && u.materialized.overlaps(g.schedule[g.session].outdated)
		}},
	{&rule{"instant through a view",
		"MySQL passes a view's TIMESTAMP to UNIX_TIMESTAMP as local time, and so returns the first of two equal times."},
		func(g *generator, d *draft, u usage) bool {
			return g.judged && u.usesView && strings.Contains(d.sql, "UNIX_TIMESTAMP(") && g.inBerlin()
		}},
	{&rule{"grouped times in a change",
		"MySQL may store a NULL MIN or MAX of times as a zero date in a temporary table, and then fails."},
		func(g *generator, d *draft, _ usage) bool {
			return slices.ContainsFunc(g.views, func(v *relation) bool { return v.groupsTimes && mentions(d.sources, v.name) })
		}},
	{duplicateInCascade, func(g *generator, d *draft, _ usage) bool {
		return strings.Contains(d.sql, "IGNORE") && g.cascadesIntoKey(d.targets) &&
			slices.ContainsFunc(d.assigned, func(c *column) bool { return c.name == "id" })
	}},
	{cascadeUnderUpdate, func(g *generator, d *draft, u usage) bool {
		return g.judged && d.fires("UPDATE") && g.sideEffects(u.written|g.writtenBeforeUpdate(d.targets)).overlaps(d.targets)
	}},
	{&rule{"rollback in a function",
		"After a function's ROLLBACK TO, MySQL keeps the earlier rows of a statement that then fails."},
		func(g *generator, d *draft, u usage) bool {
			return g.judged && d.targets != 0 && slices.ContainsFunc(g.programsOf(d, u), rollsBack)
		}},
	{&rule{"sorted rows that vanish",
		"If MySQL has sorted the rows of a change, or buffered them for a BEFORE UPDATE trigger, it silently stops at the first one " +
			"that the statement's own cascades have removed."},
		func(g *generator, d *draft, u usage) bool {
			sorts := !d.inserts && strings.Contains(d.sql, "ORDER BY") && d.feature != deleteInKeyOrder
			buffers := !d.inserts && d.fires("UPDATE") &&
				slices.ContainsFunc(g.tablesOf(d.targets), func(t *relation) bool { return t.firesBefore("UPDATE") })
			return g.judged &&
				((sorts || buffers) && g.sideEffectsOf(d, u).overlaps(d.targets) ||
					slices.ContainsFunc(g.programsOf(d, u), g.changesVanishingRows))
		}},
	{&rule{"upsert from its own view", "If an upsert into a view selects from the same table, MySQL loses rows without an error."},
		func(g *generator, d *draft, _ usage) bool {
			return d.inserts && d.fires("UPDATE") &&
				strings.Contains(d.sql, "INTO v") && g.usageOf(d.sources).named.overlaps(d.targets)
		}},
	{&rule{"generated from a replaced NULL",
		"After a BEFORE trigger, MySQL computes a column or an index entry from the NULL that it then replaces by the default."},
		func(g *generator, d *draft, _ usage) bool {
			return g.judged && slices.ContainsFunc(g.tablesOf(d.targets), func(t *relation) bool {
				return d.inserts && d.sources != "" && computesFromPendingNull(t, "INSERT", t.columns) ||
					computesFromPendingNull(t, "UPDATE", d.assigned)
			})
		}},
	{&rule{"NULL in an upsert from a query",
		"If a table has a BEFORE UPDATE trigger, MySQL's IGNORE skips an update that assigns NULL to a NOT NULL column."},
		func(g *generator, d *draft, _ usage) bool {
			return g.judged && strings.HasPrefix(d.sql, "INSERT IGNORE") && d.sources != "" &&
				slices.ContainsFunc(d.assigned, func(c *column) bool { return c.notNull }) &&
				slices.ContainsFunc(g.tablesOf(d.targets), func(t *relation) bool { return t.firesBefore("UPDATE") })
		}},
	{&rule{"order across partitions", "If MySQL reads a partitioned table in an index's order, it may not sort ties by a unique key."},
		func(g *generator, d *draft, u usage) bool {
			unclustered := func(t *relation) bool { return t.partitioning != nil && !t.clustered }
			return g.judged && strings.Contains(d.sql, "ORDER BY") && slices.ContainsFunc(g.tablesOf(u.named), unclustered) &&
				sortsByTwoColumns.MatchString(d.sql)
		}},
	{&rule{"virtual index in a snapshot",
		"After a cascade has updated a row, InnoDB's index on a virtual column may have NULL for it in an older snapshot."},
		func(g *generator, d *draft, u usage) bool {
			outdated := g.tablesOf((u.named | u.called) & g.schedule[g.session].outdated)
			return g.judged && d.kind == query && d.feature != tableContents && slices.ContainsFunc(outdated, func(t *relation) bool {
				return len(t.foreignKeys) > 0 &&
					slices.ContainsFunc(t.columns, func(c *column) bool { return c.isVirtual() && t.isIndexed(c) })
			})
		}},
	{&rule{"function below a limit", "The plan decides whether a select list is evaluated for the rows that LIMIT discards."},
		func(_ *generator, d *draft, u usage) bool {
			return d.inserts && u.written != 0 && strings.Contains(d.sql, " LIMIT ")
		}},
	{&rule{"row order", "Without ORDER BY, the plan decides which row first meets a unique key, a cascade or a program."},
		func(g *generator, d *draft, u usage) bool { return d.anyOrder && g.dependsOnOrder(d, u) }},
	{&rule{"reads its side effects",
		"The plan decides whether a join or subquery reads a row before or after the statement changes it."},
		func(g *generator, d *draft, u usage) bool {
			return g.usageOf(d.sources).named.overlaps(g.sideEffectsOf(d, u))
		}},
}

var sortsByTwoColumns = regexp.MustCompile(`ORDER BY [\w.]+( DESC)?,`)

func (g *generator) dependsOnOrder(d *draft, u usage) bool {
	effects := g.sideEffectsOf(d, u)
	if effects.overlaps(d.targets) || u.called.overlaps(d.targets|effects) || u.written != 0 {
		return true
	}
	restricted := 0
	for _, t := range g.tablesOf(d.targets | effects) {
		if slices.ContainsFunc(t.triggers, func(tr trigger) bool { return !tr.commutes && d.fires(tr.event) }) {
			return true
		}
		if t.set.overlaps(d.targets) && slices.ContainsFunc(d.assigned, t.isUnique) {
			return true
		}
		restricted += len(filter(t.foreignKeys, func(fk foreignKey) bool { return fk.parent.set.overlaps(d.targets | effects) }))
	}
	// With several foreign keys, the cascade of one row may remove a child that restricts another row.
	return d.deletes && restricted > 1 && slices.ContainsFunc(g.tablesOf(effects), func(t *relation) bool {
		return slices.ContainsFunc(t.foreignKeys, func(fk foreignKey) bool { return fk.onDelete == "RESTRICT" })
	})
}

func (g *generator) miscountsUpsert(d *draft) bool {
	return slices.ContainsFunc(d.assigned, (*column).isNullableWithDefault) || g.tablesOf(d.targets)[0].assignsInTrigger()
}

func (r *relation) assignsInTrigger() bool {
	return slices.ContainsFunc(r.triggers, func(tr trigger) bool { return strings.HasPrefix(tr.body, "SET NEW.") })
}

func (g *generator) isJoinedOrPartitioned(view source) bool {
	return strings.Contains(view.query, " JOIN ") ||
		slices.ContainsFunc(g.tablesOf(g.usageOf(view.query).named), func(t *relation) bool { return t.partitioning != nil })
}

// indexesDerivedFrom reports whether an index has a generated column that depends on one of the columns.
func (r *relation) indexesDerivedFrom(columns []*column) bool {
	return slices.ContainsFunc(r.indexes, func(ix index) bool {
		return slices.ContainsFunc(columns, func(c *column) bool {
			return slices.ContainsFunc(r.columns, func(derived *column) bool {
				return mentions(ix.parts, derived.name) && mentions(derived.expression, c.name)
			})
		})
	})
}

func (g *generator) cascadesIntoKey(parents tableSet) bool {
	return slices.ContainsFunc(g.tables, func(t *relation) bool {
		return slices.ContainsFunc(t.foreignKeys, func(fk foreignKey) bool {
			return fk.parent.set.overlaps(parents) && fk.onUpdate == "CASCADE" && fk.columns[0] == t.key[0]
		})
	})
}

func (g *generator) writtenBeforeUpdate(tables tableSet) (all tableSet) {
	for _, t := range g.tablesOf(tables) {
		for _, tr := range t.triggers {
			if tr.timing == "BEFORE" && tr.event == "UPDATE" {
				_, written := g.effectsOf(tr.body)
				all |= written
			}
		}
	}
	return all
}

// programsOf returns the bodies of the triggers that a statement may fire, and of the routines that it or they call.
func (g *generator) programsOf(d *draft, u usage) (bodies []string) {
	effects := g.sideEffectsOf(d, u)
	for _, t := range g.tablesOf(d.targets | effects) {
		for _, tr := range filter(t.triggers, func(tr trigger) bool { return d.fires(tr.event) || t.set.overlaps(effects) }) {
			bodies = append(bodies, tr.body)
		}
	}
	callers := d.sql + " " + strings.Join(bodies, " ")
	for _, r := range filter(g.routines, func(r routine) bool { return mentions(callers, r.name) }) {
		bodies = append(bodies, r.body)
	}
	return bodies
}

func rollsBack(body string) bool { return strings.Contains(body, "ROLLBACK") }

// changesVanishingRows reports whether a program changes a range of rows in a table that the side effects of that change reach.
func (g *generator) changesVanishingRows(body string) bool {
	_, written := g.effectsOf(body)
	return strings.Contains(body, "id <= ") && g.sideEffects(written).overlaps(written)
}

func (r *relation) firesBefore(event string) bool {
	return slices.ContainsFunc(r.triggers, func(tr trigger) bool { return tr.timing == "BEFORE" && tr.event == event })
}

func computesFromPendingNull(t *relation, event string, written []*column) bool {
	readsPending := func(expression string) bool {
		return slices.ContainsFunc(written, func(c *column) bool { return c.notNull && mentions(expression, c.name) })
	}
	return t.firesBefore(event) && (slices.ContainsFunc(t.columns, func(c *column) bool { return readsPending(c.expression) }) ||
		slices.ContainsFunc(t.indexes, func(ix index) bool { return strings.HasPrefix(ix.parts, "(") && readsPending(ix.parts) }))
}

func sortsByVirtualColumn(t source, selection string) bool {
	_, order, _ := strings.Cut(selection, "ORDER BY")
	return slices.ContainsFunc(t.columns, func(c *column) bool { return c.isVirtual() && mentions(order, c.name) })
}

// violations are the errors of a row that breaks a constraint. If a statement breaks several, it may report any of them.
var violations = []uint16{
	1048, // NULL
	1062, // duplicate key
	1264, // out of range
	1369, // CHECK OPTION
	1406, // too long
	1442, // a program writes a table that its caller uses
	1451, // referenced parent
	1452, // missing parent
	1526, // no partition
	1644, // SIGNAL
	1761, // duplicate key in a cascade
	3059, // REPLACE of a row outside the view
	3819, // CHECK
}

// unexpectedErrors fail a history even if the reference has them too.
var unexpectedErrors = []uint16{
	1064, // syntax
	1105, // internal error
	1205, // lock wait timeout
	1213, // deadlock
	3572, // NOWAIT
}

func equivalentErrors(a, b uint16) bool {
	return a == b || slices.Contains(violations, a) && slices.Contains(violations, b)
}
