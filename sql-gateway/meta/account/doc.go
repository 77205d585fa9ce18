// Package account models the users and roles of a cluster and their privileges.
//
// A Set is an immutable snapshot of all accounts, so statements read it without locks. CREATE USER, GRANT and similar statements
// edit a Draft of it, and the catalog stores the changed accounts atomically. An Access holds the effective privileges of one
// connection. It refers to an index of the grants of its account and of each active role, which all connections share.
//
// The package does not depend on connections or the cluster. Packages session and privilege enforce the privileges.
package account
