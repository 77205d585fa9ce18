// Package sysvar has the system variables: what there are, which values they take, and who has which value.
//
// The table of definitions (Lookup) says of each variable where it can be set, to what, and what setting it does. Globals
// holds the values that sessions begin with. They are stored in the cluster, so that all gateways have the same. Values are
// those of one session. What a new value changes in a running session is up to package session.
package sysvar
