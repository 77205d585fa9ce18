// Package console is the gateway's web page, and the JSON that it lives on: what the cluster does, a SQL editor, statements,
// slow queries, running statements and regions. New makes its http.Handler:
//
//	GET  /             the page: embedded files, without a build step, that load nothing from elsewhere
//	GET  /api/load     what was executed in the last ten minutes, by intervals; with ?period=hour or day: by minutes
//	GET  /api/heat     bytes read and written by table, region and interval, of the same periods
//	GET  /api/VIEW     a fixed query on information_schema, see views
//	GET  /api/cluster/load, /memory, /running: these three for all gateways, with warnings about those that are missing
//	POST /api/query    {"sql", "db", "limit"}: runs one statement; it ends when the request does
//	POST /api/script   the same with several statements in one session: a line of JSON for each, as soon as it is done
//	POST /api/download starts the export of a whole result, and answers with a link below /download/; see download.go
//	POST /api/kill     {"id"}: ends the statement of a connection
//	POST /api/files    keeps a file and answers with its id; then, with /ID behind it:
//	  /survey          finds out what is in it, or what it leaves open; the body says what the user knows better
//	  /load            makes a table of it: a line of JSON again and again says how far it is
//
// The console is a client of MySQL's protocol, over connections within the process: a request runs as the user that it names by
// basic authentication, root without a password if it names none. What keeps other people's pages out of it is in package crosssite
// and guard.go.
package console
