// Package account has the users and roles of a cluster, and decides who may do what.
//
// A Set holds all accounts as they are at one moment. It never changes: statements read it without locks. CREATE USER, GRANT and the like edit
// a Draft of it, whose changed accounts the catalog stores as one change. For a connection the privileges of its account and of its
// active roles are put together once, as an Access, which answers by bit sets and maps.
//
// Nothing here knows of connections or of the cluster; package session applies it.
package account
