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
	TLS, VerifyCert              bool
	RetryCount                   int64
	// RetryInterval and Heartbeat are in seconds.
	RetryInterval int64
	Heartbeat     float64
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
		name: "replication_connection_configuration", rows: receiver,
		columns: `CHANNEL_NAME s, HOST l, PORT i, USER s, AUTO_POSITION s, NETWORK_INTERFACE s, SSL_ALLOWED s, SSL_CA_FILE l,
			SSL_CA_PATH l, SSL_CERTIFICATE l, SSL_CIPHER l, SSL_KEY l, SSL_VERIFY_SERVER_CERTIFICATE s, SSL_CRL_FILE l, SSL_CRL_PATH l,
			CONNECTION_RETRY_INTERVAL i, CONNECTION_RETRY_COUNT u, HEARTBEAT_INTERVAL f, TLS_VERSION l, PUBLIC_KEY_PATH l,
			GET_PUBLIC_KEY s, NETWORK_NAMESPACE s, COMPRESSION_ALGORITHM s, ZSTD_COMPRESSION_LEVEL i, TLS_CIPHERSUITES t,
			SOURCE_CONNECTION_AUTO_FAILOVER s, GTID_ONLY s`,
	}, {
		name: "replication_connection_status", rows: receiver,
		columns: "CHANNEL_NAME s, GROUP_NAME s, SOURCE_UUID s, THREAD_ID u, SERVICE_STATE s, " + lastError + `,
			COUNT_RECEIVED_HEARTBEATS u, LAST_HEARTBEAT_TIMESTAMP m, RECEIVED_TRANSACTION_SET t, LAST_QUEUED_TRANSACTION l,
			LAST_QUEUED_TRANSACTION_ORIGINAL_COMMIT_TIMESTAMP m, LAST_QUEUED_TRANSACTION_IMMEDIATE_COMMIT_TIMESTAMP m,
			LAST_QUEUED_TRANSACTION_START_QUEUE_TIMESTAMP m, LAST_QUEUED_TRANSACTION_END_QUEUE_TIMESTAMP m, QUEUEING_TRANSACTION l,
			QUEUEING_TRANSACTION_ORIGINAL_COMMIT_TIMESTAMP m, QUEUEING_TRANSACTION_IMMEDIATE_COMMIT_TIMESTAMP m,
			QUEUEING_TRANSACTION_START_QUEUE_TIMESTAMP m`,
	}, {
		name: "replication_applier_status", rows: applier, columns: "CHANNEL_NAME s, SERVICE_STATE s, REMAINING_DELAY u",
		zeros: "COUNT_TRANSACTIONS_RETRIES",
	}, {
		name: "replication_applier_status_by_worker", rows: applier,
		columns: "CHANNEL_NAME s, WORKER_ID u, THREAD_ID u, SERVICE_STATE s, " + lastError + `, LAST_APPLIED_TRANSACTION l,
			LAST_APPLIED_TRANSACTION_ORIGINAL_COMMIT_TIMESTAMP m, LAST_APPLIED_TRANSACTION_IMMEDIATE_COMMIT_TIMESTAMP m,
			LAST_APPLIED_TRANSACTION_START_APPLY_TIMESTAMP m, LAST_APPLIED_TRANSACTION_END_APPLY_TIMESTAMP m, APPLYING_TRANSACTION l,
			APPLYING_TRANSACTION_ORIGINAL_COMMIT_TIMESTAMP m, APPLYING_TRANSACTION_IMMEDIATE_COMMIT_TIMESTAMP m,
			APPLYING_TRANSACTION_START_APPLY_TIMESTAMP m, LAST_APPLIED_TRANSACTION_LAST_TRANSIENT_ERROR_MESSAGE t,
			LAST_APPLIED_TRANSACTION_LAST_TRANSIENT_ERROR_TIMESTAMP m, APPLYING_TRANSACTION_LAST_TRANSIENT_ERROR_MESSAGE t,
			APPLYING_TRANSACTION_LAST_TRANSIENT_ERROR_TIMESTAMP m`,
		zeros: `LAST_APPLIED_TRANSACTION_RETRIES_COUNT LAST_APPLIED_TRANSACTION_LAST_TRANSIENT_ERROR_NUMBER
			APPLYING_TRANSACTION_RETRIES_COUNT APPLYING_TRANSACTION_LAST_TRANSIENT_ERROR_NUMBER`,
	}}
	for i := range tables {
		tables[i].needs = account.ReplicationClient
	}
	return tables
}

// zeroTime is the packed form of 0000-00-00, which MySQL shows for a time that is not known.
const zeroTime = uint64(0)

// emptyChannelColumns are about options that channels lack, and about the relay log, which they do not have.
var emptyChannelColumns = strings.Fields(`NETWORK_INTERFACE NETWORK_NAMESPACE SSL_CA_FILE SSL_CA_PATH SSL_CERTIFICATE SSL_CIPHER
	SSL_KEY SSL_CRL_FILE SSL_CRL_PATH TLS_VERSION PUBLIC_KEY_PATH RECEIVED_TRANSACTION_SET LAST_QUEUED_TRANSACTION
	QUEUEING_TRANSACTION`)

func channelRows(service func(*Channel) ChannelService) func(context.Context, *request) error {
	return func(ctx context.Context, r *request) error {
		channels, err := r.Channels(ctx)
		for _, c := range channels {
			s := service(&c)
			v := cells{
				"CHANNEL_NAME": c.Name, "HOST": c.Host, "PORT": int64(c.Port), "USER": c.User, "GROUP_NAME": "", "WORKER_ID": uint64(0),
				"AUTO_POSITION": strconv.FormatInt(Truth(c.AutoPosition), 10), "SOURCE_UUID": c.SourceUUID, "SERVICE_STATE": s.State,
				"LAST_ERROR_NUMBER": s.ErrorCode, "LAST_ERROR_MESSAGE": s.ErrorMessage,
				"SSL_ALLOWED": YesNo(c.TLS), "SSL_VERIFY_SERVER_CERTIFICATE": YesNo(c.VerifyCert), "HEARTBEAT_INTERVAL": c.Heartbeat,
				"CONNECTION_RETRY_INTERVAL": c.RetryInterval, "CONNECTION_RETRY_COUNT": c.RetryCount, "GET_PUBLIC_KEY": "YES",
				"COMPRESSION_ALGORITHM": "uncompressed", "ZSTD_COMPRESSION_LEVEL": int64(0), "SOURCE_CONNECTION_AUTO_FAILOVER": "0",
				"GTID_ONLY": "0",
			}
			for _, name := range emptyChannelColumns {
				v[name] = ""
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
