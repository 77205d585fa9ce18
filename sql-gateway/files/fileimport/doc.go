// Package fileimport imports files into a table as a client of a gateway. It infers the schema with package tabular, creates the
// table and loads the rows with LOAD DATA LOCAL.
package fileimport
