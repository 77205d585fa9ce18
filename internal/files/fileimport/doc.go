// Package fileimport brings tables from files into a database through a gateway, as a client: it has package tabular find out what the files
// hold, makes a table for it, and loads the rows by LOAD DATA LOCAL.
package fileimport
