// Package mux is a multiplexed RPC transport for the frequent, small messages between the processes of a cluster: key-value
// requests, DAG requests, raft messages and timestamps.
//
// A gRPC call passes through a writer goroutine at each end, and opens an HTTP/2 stream with headers and trailers. That costs more
// CPU time than a point read. Here a call is one frame in each direction. The sender writes it to the socket itself, together with
// the frames that others have added meanwhile, and never blocks on the network.
//
// The transport is optional. It uses the gRPC port and the same certificates, starts with an HTTP/1.1 upgrade request, and is open
// to the cluster's own processes only. A Client connects in the background and over direct links only. While it has no connection,
// as with a broken link, callers use gRPC.
//
// # Protocol
//
// The server's 101 response lists its methods, which calls name by their position. A frame is
//
//	payload length u32, kind u8, call ID u64, payload       big-endian
//
// See frameKind for the kinds. A server sends something at least every tick while it receives bytes, so a client detects an
// unresponsive one within two seconds, however long its calls take.
package mux
