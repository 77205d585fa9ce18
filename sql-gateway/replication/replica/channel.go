package replica

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/storage/kvclient"
)

// Key prefixes of a channel's records. The channel name follows the prefix.
const (
	channelPrefix  = "m_wc"
	progressPrefix = "m_wp" // the name is followed by a zero byte and the worker number
	statePrefix    = "m_ws"
)

// Channel is the stored configuration for replicating from one source.
type Channel struct {
	Name string `json:"name"`

	Host     string `json:"host"`
	Port     uint16 `json:"port"`
	User     string `json:"user"`
	Password string `json:"password,omitempty"`
	// TLS encrypts the connection. VerifyCert verifies the source's certificate.
	TLS        bool `json:"tls,omitempty"`
	VerifyCert bool `json:"verify_cert,omitempty"`

	// AutoPosition enables GTID auto-positioning: the source derives the start position from the applied GTID set.
	AutoPosition bool `json:"auto_position,omitempty"`
	// ConnectRetry is the delay between connection attempts, in seconds. RetryCount limits the attempts; 0 means no limit.
	ConnectRetry int `json:"connect_retry"`
	RetryCount   int `json:"retry_count"`
	// Heartbeat is the longest interval in seconds between the heartbeats of an idle source; see heartbeatMax and readTimeout.
	Heartbeat float64 `json:"heartbeat"`
	// IgnoreServers lists the server IDs whose changes are ignored.
	IgnoreServers []uint32 `json:"ignore_servers,omitempty"`
	// ServerID has its highest bit set. DialSource derives from it the server_id with which the channel registers at its source.
	ServerID uint32 `json:"server_id"`

	Filter Filter `json:"filter"`
	// SourceExpiresRows is set if the source was a Scree cluster at the last connection. Its log has the deletions of its TTL jobs.
	// A channel that is created without an address has it until its first connection, and so protects tables that are being copied.
	SourceExpiresRows bool `json:"source_expires_rows,omitempty"`

	// Run is set if the channel should be running. Generation increases with each start. A failure applies to one generation, so a
	// failed channel stays stopped until it is started again.
	Run        bool `json:"run"`
	Generation int  `json:"generation"`
	// Skip is the number of transactions to skip when the channel resumes.
	Skip int `json:"skip,omitempty"`
	// Until is the condition at which the channel stops, or nil.
	Until *Until `json:"until,omitempty"`
	// Cluster is the ID of the cluster in which the channel was started. In a cluster restored from a backup, the channel does not
	// run until it is started again.
	Cluster uint64 `json:"cluster,omitempty"`
}

// Addr returns the address of the source.
func (c *Channel) Addr() string { return net.JoinHostPort(c.hostname(), strconv.Itoa(int(c.Port))) }

// hostname returns the host without the brackets that may enclose an IPv6 address.
func (c *Channel) hostname() string { return strings.Trim(c.Host, "[]") }

// ErrNoChannel means that no channel has the given name.
var ErrNoChannel = errors.New("channel does not exist")

func channelKey(name string) []byte { return []byte(channelPrefix + name) }
func stateKey(name string) []byte   { return []byte(statePrefix + name) }

func progressKey(name string, worker int) []byte {
	return fmt.Appendf(nil, "%s%s\x00%d", progressPrefix, name, worker)
}

func progressKeys(name string) kvclient.KeyRange {
	return kvclient.KeyRange{Start: []byte(progressPrefix + name + "\x00"), End: []byte(progressPrefix + name + "\x01")}
}

// Channels returns all channels, sorted by name.
func Channels(ctx context.Context, c *kvclient.Client) ([]*Channel, error) {
	txn, err := c.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	var out []*Channel
	keys := kvclient.KeyRange{Start: []byte(channelPrefix), End: []byte(channelPrefix + "\xff")}
	err = scan(ctx, txn, keys, func(_, val []byte) error {
		ch := new(Channel)
		out = append(out, ch)
		return json.Unmarshal(val, ch)
	})
	return out, err
}

// ExpiresAtSource reports whether a channel, running or not, replicates a table from a source that deletes its expired rows. This
// cluster must then leave those rows to the channel.
func ExpiresAtSource(ctx context.Context, c *kvclient.Client, db, table string) (bool, error) {
	channels, err := Channels(ctx, c)
	return slices.ContainsFunc(channels, func(ch *Channel) bool { return ch.SourceExpiresRows && ch.Filter.HasTable(db, table) }), err
}

// EditChannels runs do in a transaction, and retries it after a write conflict.
func EditChannels(ctx context.Context, c *kvclient.Client, do func(*Edit) error) error {
	for {
		txn, err := c.Begin(ctx)
		if err != nil {
			return err
		}
		if err = do(&Edit{ctx, txn}); err == nil {
			err = txn.Commit(ctx)
		}
		txn.Rollback()
		if !kvutil.IsRace(err) || ctx.Err() != nil {
			return err
		}
	}
}

// Edit is a transaction that changes channels.
type Edit struct {
	ctx context.Context
	txn *kvclient.Txn
}

// Get returns the named channel, or ErrNoChannel.
func (e *Edit) Get(name string) (*Channel, error) {
	ch := new(Channel)
	found, err := getJSON(e.ctx, e.txn, channelKey(name), ch)
	if err == nil && !found {
		err = ErrNoChannel
	}
	return ch, err
}

// Put stores a channel.
func (e *Edit) Put(ch *Channel) error { return kvutil.SetJSON(e.txn, channelKey(ch.Name), ch) }

// Drop deletes a channel with its progress, state and warnings.
func (e *Edit) Drop(name string) error {
	if _, err := e.removeProgress(name); err != nil {
		return err
	}
	return errors.Join(e.txn.Delete(channelKey(name)), e.txn.Delete(stateKey(name)), e.txn.Delete(warningsKey(name)),
		e.txn.Delete(driftKey(name)), e.txn.Delete(verifyKey(name)))
}

// SetPosition discards the progress and state of a channel, so that it resumes at the given position.
func (e *Edit) SetPosition(name string, at Position) error {
	if err := e.txn.Delete(stateKey(name)); err != nil {
		return err
	}
	if _, err := e.removeProgress(name); err != nil {
		return err
	}
	at.Rows, at.Reloading, at.Last = 0, "", fingerprint{}
	return e.putProgress(name, progress{Low: at, Epoch: e.txn.StartTS()})
}

// Position returns the stored low-water mark of a channel.
func (e *Edit) Position(name string) (Position, error) {
	p, err := readProgress(e.ctx, e.txn, name)
	return p.Low, err
}

// Stop fences the gateway that runs the channel, so that its workers cannot commit anything more.
func (e *Edit) Stop(name string) error {
	_, err := e.fence(name)
	return err
}

// fence replaces the progress records of all workers by one merged record with a new epoch, and returns it. The workers of the
// previous owner can no longer commit.
func (e *Edit) fence(name string) (progress, error) {
	p, err := e.removeProgress(name)
	if err != nil {
		return p, err
	}
	p.Epoch = e.txn.StartTS()
	return p, e.putProgress(name, p)
}

func (e *Edit) putProgress(name string, p progress) error {
	return kvutil.SetJSON(e.txn, progressKey(name, 0), p)
}

// removeProgress deletes the progress records of all workers and returns their merged contents.
func (e *Edit) removeProgress(name string) (progress, error) {
	p, err := readProgress(e.ctx, e.txn, name)
	for _, key := range p.keys {
		err = errors.Join(err, e.txn.Delete(key))
	}
	return p, err
}

func getJSON(ctx context.Context, txn KV, key []byte, into any) (found bool, err error) {
	val, err := txn.Get(ctx, key)
	if err != nil || val == nil {
		return false, err
	}
	if err := json.Unmarshal(val, into); err != nil {
		return false, fmt.Errorf("decode replication channel record: %w", err)
	}
	return true, nil
}

func scan(ctx context.Context, txn *kvclient.Txn, r kvclient.KeyRange, do func(key, val []byte) error) error {
	it := txn.Scan(ctx, r, false)
	return kvutil.Each(it, func(key, val []byte) error {
		if err := do(key, val); err != nil {
			return fmt.Errorf("decode replication channel record: %w", err)
		}
		return nil
	})
}

// Names returns the names of all channels.
func (e *Edit) Names() (names []string, err error) {
	keys := kvclient.KeyRange{Start: []byte(channelPrefix), End: []byte(channelPrefix + "\xff")}
	err = scan(e.ctx, e.txn, keys, func(key, _ []byte) error {
		names = append(names, string(key[len(channelPrefix):]))
		return nil
	})
	return names, err
}

// Failed reports whether a channel has stopped with an error since it was last started.
func (e *Edit) Failed(ch *Channel) (bool, error) {
	var s State
	_, err := getJSON(e.ctx, e.txn, stateKey(ch.Name), &s)
	return (&Status{Channel: ch, State: s}).HasFailed(), err
}

// CheckGTIDs returns an error if text is not a valid GTID set.
func CheckGTIDs(text string) error {
	_, err := parseGTIDs(text)
	return err
}
