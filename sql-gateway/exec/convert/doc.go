// Package convert converts values to the types of columns by MySQL's rules of assignment.
//
// A Converter holds the settings of one statement, and a Field describes one target column. In strict mode a value that does not
// fit is an error. Otherwise the nearest value is stored, with a warning. The entry points differ as follows:
//
//   - Convert applies the basic rules. Defaults and generated columns use it.
//   - Assign adds the rules for values that INSERT, UPDATE and LOAD DATA assign.
//   - Alter adds the rules for stored values whose column gets another type in ALTER TABLE.
//   - Field.ParseFast is a fast path for plain text in bulk loads.
package convert
