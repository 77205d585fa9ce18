// Package sysvar defines the system variables and holds their global and session values.
//
// A Definition (see Lookup) gives a variable's scope, default and valid values. Globals holds the values with which sessions start.
// They are stored in the cluster, so all gateways share them. Values holds the values of one session. Package session applies the
// effects of a new value to a running session.
//
// A setting works or is refused: each variable has a Class.
package sysvar
