// Package dialect supports the SQL syntax that the TiDB parser lacks or misreads: parts of MySQL's grammar, and a few forms from
// standard SQL.
//
// Rewrite replaces such syntax within a statement with equivalent text that the parser accepts, often a call of an internal scree_*
// function that only the planner knows. Statement parses whole statements that the parser does not have. The session calls both
// after parsing has failed, and calls Rewrite before parsing if Misread reports that the parser would misinterpret the text.
//
// The package also converts statements from the client's character set (Decode) and parameterizes their literals (Lifted).
package dialect
