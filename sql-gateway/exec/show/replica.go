package show

import (
	"cmp"
	"context"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// replicaColumns are the columns of SHOW REPLICA STATUS in MySQL 8.4.
var replicaColumns = []string{
	"Replica_IO_State", "Source_Host", "Source_User", "#Source_Port", "#Connect_Retry",
	"Source_Log_File", "#Read_Source_Log_Pos", "Relay_Log_File", "#Relay_Log_Pos",
	"Relay_Source_Log_File", "Replica_IO_Running", "Replica_SQL_Running",
	"Replicate_Do_DB", "Replicate_Ignore_DB", "Replicate_Do_Table", "Replicate_Ignore_Table",
	"Replicate_Wild_Do_Table", "Replicate_Wild_Ignore_Table",
	"#Last_Errno", "Last_Error", "#Skip_Counter", "#Exec_Source_Log_Pos", "#Relay_Log_Space", "Until_Condition",
	"Until_Log_File", "#Until_Log_Pos", "Source_SSL_Allowed", "Source_SSL_CA_File",
	"Source_SSL_CA_Path", "Source_SSL_Cert", "Source_SSL_Cipher", "Source_SSL_Key",
	"#Seconds_Behind_Source", "Source_SSL_Verify_Server_Cert", "#Last_IO_Errno", "Last_IO_Error",
	"#Last_SQL_Errno", "Last_SQL_Error", "Replicate_Ignore_Server_Ids",
	"#Source_Server_Id", "Source_UUID", "Source_Info_File", "#SQL_Delay", "#SQL_Remaining_Delay",
	"Replica_SQL_Running_State", "#Source_Retry_Count", "Source_Bind",
	"Last_IO_Error_Timestamp", "Last_SQL_Error_Timestamp", "Source_SSL_Crl", "Source_SSL_Crlpath",
	"Retrieved_Gtid_Set", "Executed_Gtid_Set", "#Auto_Position",
	"Replicate_Rewrite_DB", "Channel_Name", "Source_TLS_Version",
	"Source_public_key_path", "#Get_Source_public_key", "Network_Namespace",
}

// slaveColumns returns replicaColumns with the older names that SHOW SLAVE STATUS uses.
func slaveColumns(*request) ([]string, error) {
	out := make([]string, len(replicaColumns))
	for i, name := range replicaColumns {
		out[i] = strings.NewReplacer("Source", "Master", "source", "master", "Replica_", "Slave_").Replace(name)
	}
	return out, nil
}

func replicaStatus(ctx context.Context, q *request, t *Result) error {
	list, err := q.Replication(ctx)
	for _, s := range list {
		if _, only := dialect.ShowClauses(q.stmt); !only.Named || only.Channel == s.Channel.Name {
			t.Add(replicaRow(&s, time.Now())...)
			err = cmp.Or(err, q.WarnOfChannel(ctx, s.Channel.Name))
		}
	}
	return err
}

// currentState returns the state of a channel's current run, and whether that run is alive.
func currentState(s *replica.Status, now time.Time) (state replica.State, alive bool) {
	ch, state := s.Channel, s.State
	if state.Generation != ch.Generation { // START REPLICA clears the errors of the previous run
		state.IOError, state.SQLError = nil, nil
	}
	return state, s.IsAlive(now)
}

// ChannelOf returns the status of a channel for performance_schema.
func ChannelOf(s *replica.Status, now time.Time) infoschema.Channel {
	service := func(on bool, f *replica.Failure) infoschema.ChannelService {
		out := infoschema.ChannelService{State: "OFF"}
		if on {
			out.State = "ON"
		}
		if f != nil {
			out.ErrorCode, out.ErrorMessage, out.ErrorTime = int64(f.Code), f.Message, f.Time
		}
		return out
	}
	ch := s.Channel
	state, alive := currentState(s, now)
	out := infoschema.Channel{
		Name: ch.Name, Host: ch.Host, Port: ch.Port, User: ch.User, AutoPosition: ch.AutoPosition, SourceUUID: state.ServerUUID,
		TLS: ch.TLS, VerifyCert: ch.VerifyCert, RetryCount: int64(ch.RetryCount), RetryInterval: int64(ch.ConnectRetry),
		Heartbeat: ch.Heartbeat,
		Receiver:  service(alive && state.Connected, state.IOError), Applier: service(alive && state.Applying, state.SQLError),
	}
	if out.Receiver.State == "OFF" && ch.Run && !s.HasFailed() {
		out.Receiver.State = "CONNECTING"
	}
	return out
}

func replicaRow(s *replica.Status, now time.Time) []any {
	ch := s.Channel
	state, alive := currentState(s, now)
	read := state.Read
	if read.File == "" {
		read = s.Applied
	}
	connected, applying, ioState := "No", "No", ""
	var behind any
	switch {
	case alive && state.Connected:
		connected, ioState = "Yes", "Waiting for source to send event"
	case ch.Run && !s.HasFailed():
		connected, ioState = "Connecting", "Connecting to source"
	}
	if alive && state.Applying {
		applying, behind = "Yes", int64(math.Round(state.Behind.Seconds()))
	}
	ioCode, ioText, ioTime := failureColumns(state.IOError)
	sqlCode, sqlText, sqlTime := failureColumns(state.SQLError)
	f := &ch.Filter
	until := cmp.Or(ch.Until, new(replica.Until))
	var rewrites, ignored []string
	for _, pair := range f.RewriteDB {
		rewrites = append(rewrites, "("+pair[0]+","+pair[1]+")")
	}
	for _, id := range ch.IgnoreServers {
		ignored = append(ignored, itoa(int64(id)))
	}
	list := func(names []string) string { return strings.Join(names, ",") }
	return []any{
		ioState, ch.Host, ch.User, int64(ch.Port), int64(ch.ConnectRetry), read.File, int64(read.Pos), "", int64(0),
		s.Applied.File, connected, applying, list(f.DoDB), list(f.IgnoreDB), list(f.DoTable), list(f.IgnoreTable),
		list(f.WildDoTable), list(f.WildIgnoreTable), sqlCode, sqlText,
		int64(ch.Skip), int64(s.Applied.Pos), int64(0), untilCondition(until),
		until.File, int64(until.Pos), yesNo(ch.TLS), "", "", "", "", "",
		behind, yesNo(ch.VerifyCert), ioCode, ioText, sqlCode, sqlText, list(ignored),
		int64(state.ServerID), state.ServerUUID, "", int64(0), nil, cmp.Or(ioState, stoppedState(s)), int64(ch.RetryCount), "",
		ioTime, sqlTime, "", "", "", s.Applied.GTIDs, infoschema.Truth(ch.AutoPosition),
		list(rewrites), ch.Name, "", "", int64(1), "",
	}
}

// stoppedState returns the Replica_SQL_Running_State of a stopped channel, which says what it has applied.
func stoppedState(s *replica.Status) string {
	var parts []string
	if !s.State.Complete.IsZero() {
		parts = append(parts, "all transactions committed before "+s.State.Complete.UTC().Format(time.DateTime)+" UTC")
	}
	if s.Applied.Rows > 0 {
		parts = append(parts, "only the first "+strconv.Itoa(s.Applied.Rows)+" row changes of the next transaction")
	}
	if s.Applied.Reloading != "" {
		parts = append(parts, replica.PartlyReloaded+s.Applied.Reloading)
	}
	if len(parts) == 0 {
		return ""
	}
	return "Has applied " + strings.Join(parts, "; ")
}

// untilCondition returns the Until_Condition column, the kind of stop condition that a channel has.
func untilCondition(u *replica.Until) string {
	switch {
	case u.File != "":
		return "Source"
	case u.Before != "":
		return "SQL_BEFORE_GTIDS"
	case u.After != "":
		return "SQL_AFTER_GTIDS"
	}
	return "None"
}

// failureColumns returns the error number, message and timestamp columns for f, which may be nil.
func failureColumns(f *replica.Failure) (code int64, text, at string) {
	if f == nil {
		return 0, "", ""
	}
	return int64(f.Code), f.Message, f.Time.Format("060102 15:04:05")
}

func yesNo(yes bool) string {
	if yes {
		return "Yes"
	}
	return "No"
}

func itoa(n int64) string { return strconv.FormatInt(n, 10) }
