// Package account models the users and roles of a cluster and their privileges.
//
// A Set is an immutable snapshot of all accounts, so statements read it without locks. CREATE USER, GRANT and similar statements
// edit a Draft of it, and the catalog stores the changed accounts atomically. An Access holds the effective privileges of one
// connection, merged from its account and active roles into bit sets and maps.
//
// The package does not depend on connections or the cluster. Packages session and privilege enforce the privileges.
package account
