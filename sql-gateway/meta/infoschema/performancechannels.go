package infoschema

import (
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/account"
)

// Channel is the state of a replication channel.
type Channel struct {
	Name, Host, User, SourceUUID string
	Port                         uint16
	AutoPosition                 bool
	// Receiver and Applier are the states of reading the source's log and of applying it.
	Receiver, Applier ChannelService
}

// ChannelService is the state of one half of a channel.
type ChannelService struct {
	State        string // ON, OFF or CONNECTING
	ErrorCode    int64  // 0 if there was no error
	ErrorMessage string
	ErrorTime    time.Time
}

// channelTables are the tables of replication channels. A channel has one row in each, also if it has several workers.
func channelTables() []performanceTable {
	const lastError = "LAST_ERROR_NUMBER i, LAST_ERROR_MESSAGE t, LAST_ERROR_TIMESTAMP m"
	receiver := channelRows(func(c *Channel) ChannelService { return c.Receiver })
	applier := channelRows(func(c *Channel) ChannelService { return c.Applier })
	tables := []performanceTable{{
		name: "replication_connection_configuration", rows: receiver, columns: "CHANNEL_NAME s, HOST l, PORT i, USER s, AUTO_POSITION s",
	}, {
		name: "replication_connection_status", rows: receiver,
		columns: "CHANNEL_NAME s, GROUP_NAME s, SOURCE_UUID s, THREAD_ID u, SERVICE_STATE s, " + lastError,
	}, {
		name: "replication_applier_status", rows: applier, columns: "CHANNEL_NAME s, SERVICE_STATE s, REMAINING_DELAY u",
	}, {
		name: "replication_applier_status_by_worker", rows: applier,
		columns: "CHANNEL_NAME s, WORKER_ID u, THREAD_ID u, SERVICE_STATE s, " + lastError + `, LAST_APPLIED_TRANSACTION l,
			LAST_APPLIED_TRANSACTION_ORIGINAL_COMMIT_TIMESTAMP m, LAST_APPLIED_TRANSACTION_IMMEDIATE_COMMIT_TIMESTAMP m,
			LAST_APPLIED_TRANSACTION_START_APPLY_TIMESTAMP m, LAST_APPLIED_TRANSACTION_END_APPLY_TIMESTAMP m, APPLYING_TRANSACTION l,
			APPLYING_TRANSACTION_ORIGINAL_COMMIT_TIMESTAMP m, APPLYING_TRANSACTION_IMMEDIATE_COMMIT_TIMESTAMP m,
			APPLYING_TRANSACTION_START_APPLY_TIMESTAMP m`,
	}}
	for i := range tables {
		tables[i].needs = account.ReplicationClient
	}
	return tables
}

// zeroTime is the packed form of 0000-00-00, which MySQL shows for a time that is not known.
const zeroTime = uint64(0)

func channelRows(service func(*Channel) ChannelService) func(context.Context, *request) error {
	return func(ctx context.Context, r *request) error {
		channels, err := r.Channels(ctx)
		for _, c := range channels {
			s := service(&c)
			v := cells{
				"CHANNEL_NAME": c.Name, "HOST": c.Host, "PORT": int64(c.Port), "USER": c.User, "GROUP_NAME": "", "WORKER_ID": uint64(0),
				"AUTO_POSITION": strconv.FormatInt(Truth(c.AutoPosition), 10), "SOURCE_UUID": c.SourceUUID, "SERVICE_STATE": s.State,
				"LAST_ERROR_NUMBER": s.ErrorCode, "LAST_ERROR_MESSAGE": s.ErrorMessage,
			}
			for _, column := range r.table.Columns {
				if strings.HasSuffix(column.Name, "_TIMESTAMP") {
					v[column.Name] = zeroTime
				}
			}
			if !s.ErrorTime.IsZero() {
				v["LAST_ERROR_TIMESTAMP"] = s.ErrorTime.In(r.Location())
			}
			r.add(v)
		}
		return err
	}
}
