// Package flightsql serves Arrow Flight SQL, for the ADBC, JDBC and ODBC drivers of Arrow. docs/flight-sql.md shows them how.
//
// Every statement runs in a session of the gateway, as those of MySQL clients do: the package speaks MySQL with it over a connection within the
// process, but gets result sets as columns (wire.Relay). So accounts, privileges, variables, transactions, limits and logs are the same.
//
//	service.go    the gRPC server
//	transport.go  TLS and plain text on one port
//	login.go      who calls: a password or a token
//	client.go     a user on a connection, with sessions and transactions
//	session.go    one connection to the gateway, which runs one statement at a time
//	result.go     rows on their way from a session to the client
//	statement.go  queries and changes
//	prepared.go   prepared statements; parameter.go reads the values for them
//	catalog.go    what there is: databases, tables, keys
//	describe.go   what this server is and which types it has
package flightsql
