// Package mysqlimport migrates databases from a running MySQL or MariaDB server to a cluster.
//
// Copy lists the source's objects, reads rows from a consistent snapshot that several connections share, and compares each table
// with its copy. It then makes the cluster replicate the source's binary log from the snapshot's position (package replica). Verify
// compares both sides while the source is in use. Switch performs the cutover, after which clients write to the cluster.
//
// Between two Scree clusters, the copy can be a standby, which is read-only and follows everything (standby.go). Switch then
// prepares the source to follow in turn, and ForceSwitch does without the source.
//
// Nothing differs silently: an object is either copied, or named with a reason in an error, a problem or a note.
package mysqlimport
