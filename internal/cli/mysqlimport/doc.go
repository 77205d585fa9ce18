// Package mysqlimport migrates databases from a running MySQL or MariaDB server to a cluster.
//
// Copy reads definitions and rows from a consistent snapshot that several connections share. It then makes the cluster replicate
// the source's binary log from the snapshot's position (package replica). Verify compares both sides while the source is in use.
// Switch performs the cutover, after which clients write to the cluster.
package mysqlimport
