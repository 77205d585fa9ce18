// Package backuptask writes and restores single data files of a backup, in a store or in the process that coordinates the job.
//
// A Task needs only a transactional client, which follows splits, moves and locks. So every process can run every task, and the
// leader of its region merely does so at the least cost. A task can be repeated: an Export reads a fixed snapshot, and an Import
// writes the same versions again.
//
// A file takes one of three ways:
//
//	direct    a store runs the task, and reads or writes the backup location itself
//	relayed   a store runs the task, and the compressed file passes through the coordinator
//	local     the coordinator runs the task (Task.Run), and all pairs pass through it
//
// Worker is the coordinator's end of a store, and Server the store's; protocol.go has their messages.
//
// # Who may make a store access what
//
// Only the cluster's own certificates may call a Server. A relayed task makes the store access nothing but the cluster. A direct
// task must meet two conditions. The store's configuration must allow the location (Locations). And the caller must prove that it
// has the same access (Access.Proof), so a store never lends its file permissions or its credentials. The proof fails as well
// if the store sees another directory than the caller under that path.
//
// The key of an encrypted backup never leaves the coordinator. A store gets the key of one file, whose pairs it handles anyway.
// S3 keys reach a store only if they are in the URL and Cluster.IsPrivate, and it does not keep them beyond the task.
package backuptask
