// Package cluster models the placement driver's knowledge of stores and regions as input for scheduling. Store and Region values
// are immutable: a heartbeat replaces them. A View is the whole cluster at one moment.
//
// The package does no locking. The placement driver's Core serializes access.
package cluster
