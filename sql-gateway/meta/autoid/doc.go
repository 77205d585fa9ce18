// Package autoid is a gateway's source of AUTO_INCREMENT values, AUTO_RANDOM numbers and hidden row IDs.
//
// Each table has two counters in the meta key space: one for its AUTO_INCREMENT or AUTO_RANDOM column, and one for row IDs. No
// value at or above a counter has been used.
//
// A gateway holds no AUTO_INCREMENT values. It asks their owner, package autoinc, for those of each statement (owned.go).
//
// The other values need only be unique. A gateway reserves a range of them by advancing the counter in a transaction, and serves it
// from memory (ranges.go). It never returns a range. The AUTO_INCREMENT values of a temporary table, which has a single user, come
// from a range too.
package autoid
