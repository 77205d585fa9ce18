// Package channel provides the gRPC channels between the processes of a cluster and from its clients: the codec, server options,
// Dial, the detection of unresponsive peers, and tunnels around broken links (Router, Relay).
//
//	conn, err := channel.Dial(addr)
//	server := grpc.NewServer(channel.ServerOptions()...)
package channel
