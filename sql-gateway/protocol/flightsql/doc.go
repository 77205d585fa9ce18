// Package flightsql serves Arrow Flight SQL for Arrow's ADBC, JDBC and ODBC drivers. docs/reference/flight-sql.md shows how to
// connect.
//
// Every statement runs in a gateway session, like those of MySQL clients. The package speaks the MySQL protocol to the gateway over
// an in-process connection, but receives result sets as column batches (wire.Relay). Accounts, privileges, variables, transactions,
// limits and logs are therefore the same for both protocols.
//
//	service.go    the gRPC server
//	transport.go  TLS and plaintext on one port
//	call.go       what precedes and follows every call
//	login.go      passwords, tokens and cookies; tokenless.go restricts the clients that send no token
//	connection.go which clients a connection has, and what ends with it
//	client.go     one login, with its sessions; transaction.go assigns transactions to them
//	session.go    one connection to the gateway, which runs one statement at a time
//	result.go     streaming of rows from a session to the client
//	statement.go  queries and updates
//	prepared.go   prepared statements; parameter.go converts their parameters
//	ingest.go     bulk ingestion; ingestrows.go converts its columns and rows
//	upload.go     the end of streams that a client has abandoned
//	decimal.go    which decimals are limited to 38 digits
//	catalog.go    metadata: databases, tables, keys
//	describe.go   server information and data types
package flightsql
