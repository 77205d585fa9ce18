// Package transport carries raft messages and snapshots between stores, and requests that a client has sent to another
// store than it can reach.
//
//	t := transport.New(resolve, transport.Options{})
//	store, err := raftstore.Open(cfg, raftstore.Deps{Transport: t, ...}) // binds the store to t
//	server := grpc.NewServer(channel.ServerOptions()...)                 // its tikvpb service passes Raft, BatchRaft
//	                                                                     // and Snapshot streams to t
//
// Messages to a store wait in one bounded queue and travel over a multiplexed connection (package mux), or over one
// BatchRaft stream while there is none; what is lost, raft repeats. Heartbeats and votes have their own queue and gRPC connection,
// and a snapshot has a stream of its own.
package transport
