package expr

import "github.com/scree-db/scree/codec/dag"

// The differences between TiKV's functions and MySQL's, for Context.has. One flag selects MySQL's side of all of them. Gateways set
// it, and a client that sends its own DAG requests has TiKV's side unless it does.
const (
	mysqlRejections    = dag.FlagMySQLErrors // an argument without a result fails a strict write; see Context.rejected
	mysqlCastRange                           // a number beyond the DECIMAL of a cast has MySQL's error
	mysqlJSONErrors                          // an argument that is not JSON is error 3141, and JSON that is not a time is 3156
	mysqlHashWarning                         // SHA2 warns of an unknown length
	mysqlEmptyPad                            // LPAD and RPAD with an empty padding return their argument, not an empty string
	mysqlDaysWarning                         // FROM_DAYS warns if it returns the zero date
	mysqlTimeDiffRange                       // TIMEDIFF of two TIME values reports that it has clamped its result
	mysqlSilentFormat                        // DATE_FORMAT of an incomplete date is NULL without a warning
	mysqlRepeatedHour                        // UNIX_TIMESTAMP warns of a TIMESTAMP in an hour that its zone repeats
)
