// Package channel has the gRPC channels between the processes of a cluster, and those of its clients: codec, options of
// servers, Dial, and the detection of peers that have fallen silent.
//
//	conn, err := channel.Dial(addr)
//	server := grpc.NewServer(channel.ServerOptions()...)
package channel
