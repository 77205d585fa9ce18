// Package mysqlimport moves databases of a running MySQL or MariaDB server to a cluster.
//
// Copy reads definitions and rows at one point in time, over several connections that share a snapshot, and then has the cluster follow the source's
// binary log from there (package replica). Verify compares both sides while the source is in use, and Switch makes the cluster the one that is
// written to.
package mysqlimport
