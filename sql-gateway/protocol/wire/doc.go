// Package wire speaks the server side of MySQL's client/server protocol.
//
// A Server-side connection is made with NewConn over an accepted net.Conn and run with Conn.Serve, which shakes hands,
// authenticates against the Backend's accounts, and then turns each command packet into a call on the Session that the
// Backend opened. Sessions answer through a Writer: an OK packet, or a result set that is streamed batch by batch, or
// several of them for a text of several statements; an error that a Session returns becomes an ERR packet.
//
//	socket.go       timeouts, and the watch for clients that leave while their command runs
//	packet.go       framing: sequence numbers, 16 MiB splitting, bounded reads, buffered writes
//	compress.go     the zlib layer below packets
//	handshake.go    greeting, handshake response, connection attributes
//	auth.go         mysql_native_password, caching_sha2_password (with RSA), switching between them
//	command.go      the command loop
//	large.go        commands that wait for memory before they are loaded; spool.go keeps them meanwhile
//	statement.go    prepared statements; execute.go and longdata.go have their parameters, fetch.go serves cursors
//	replication.go  the commands of readers of the binary log
//	writer.go       OK, ERR, EOF, result sets; row.go encodes rows from column batches
//	exactfloat.go   floats without display rounding, for clients that ask for them
//
// The result of a cursor is complete, in memory or in a temporary file, before COM_STMT_EXECUTE is answered: so a failure can still be
// that answer, and neither snapshot nor locks wait for a client that fetches slowly.
//
// What the protocol has and this server does not offer: session tracking and query attributes. The capability flags of the greeting say so,
// and clients act on them.
package wire
