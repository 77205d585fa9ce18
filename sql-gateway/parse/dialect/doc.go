// Package dialect rewrites forms of MySQL's grammar that the parser does not know to others that say the same: calls of functions that
// only the planner knows. Statement does the same for whole statements. Both are asked about texts that did not parse.
package dialect
