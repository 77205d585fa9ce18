// Package assign converts values to declared types by MySQL's rules of assignment. Gateways use it for columns and variables, and
// the executor for the parameters and results of functions.
//
// A Converter holds the settings of one statement, and a Target describes one column or variable. In strict mode a value that does
// not fit is an error. Otherwise the nearest value is stored, with a warning. The entry points differ as follows:
//
//   - Convert applies the basic rules. Defaults and generated columns use it.
//   - Assign adds the rules for values that INSERT, UPDATE, LOAD DATA and stored programs assign.
//   - Alter adds the rules for stored values whose column gets another type in ALTER TABLE.
//   - Target.ParseFast is a fast path for plain text in bulk loads.
package assign
