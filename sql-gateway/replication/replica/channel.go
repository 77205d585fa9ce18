package replica

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/scree-db/scree/storage/kvclient"
)

// Prefixes of the records. A channel's name follows.
const (
	channelPrefix  = "m_wc"
	progressPrefix = "m_wp" // then a zero byte and the worker's number
	statePrefix    = "m_ws"
)

// Channel is a source that the cluster replicates from.
type Channel struct {
	Name string `json:"name"`

	Host     string `json:"host"`
	Port     uint16 `json:"port"`
	User     string `json:"user"`
	Password string `json:"password,omitempty"`
	// TLS encrypts the connection, and VerifyCert checks who answers.
	TLS        bool `json:"tls,omitempty"`
	VerifyCert bool `json:"verify_cert,omitempty"`

	// AutoPosition has the source find where to go on by the GTIDs of what is applied.
	AutoPosition bool `json:"auto_position,omitempty"`
	// ConnectRetry is the pause between attempts to connect, in seconds, and RetryCount how many there are; 0 is no bound.
	ConnectRetry int `json:"connect_retry"`
	RetryCount   int `json:"retry_count"`
	// Heartbeat is how often an idle source reports that it is alive, in seconds.
	Heartbeat float64 `json:"heartbeat"`
	// IgnoreServers are the ids of servers whose changes are left out.
	IgnoreServers []uint32 `json:"ignore_servers,omitempty"`
	// ServerID is what the channel is to its source.
	ServerID uint32 `json:"server_id"`

	Filter Filter `json:"filter"`

	// Run: the channel is to be run. Generation counts how often that was said: a channel that has failed stays as it is until it is started again.
	Run        bool `json:"run"`
	Generation int  `json:"generation"`
	// Skip is how many transactions are left out when the channel goes on.
	Skip int `json:"skip,omitempty"`
	// Until is where the channel stops by itself; nil: it goes on.
	Until *Until `json:"until,omitempty"`
	// Cluster is the cluster that the channel was started in: in one restored from a backup it waits to be started again.
	Cluster uint64 `json:"cluster,omitempty"`
}

// Addr is where the source listens.
func (c *Channel) Addr() string { return fmt.Sprintf("%s:%d", c.Host, c.Port) }

// ErrNoChannel says that there is no channel of a name.
var ErrNoChannel = errors.New("channel does not exist")

func channelKey(name string) []byte { return []byte(channelPrefix + name) }
func stateKey(name string) []byte   { return []byte(statePrefix + name) }

func progressKey(name string, worker int) []byte {
	return fmt.Appendf(nil, "%s%s\x00%d", progressPrefix, name, worker)
}

func progressKeys(name string) kvclient.KeyRange {
	return kvclient.KeyRange{Start: []byte(progressPrefix + name + "\x00"), End: []byte(progressPrefix + name + "\x01")}
}

// Channels reads all channels, by name.
func Channels(ctx context.Context, c *kvclient.Client) ([]*Channel, error) {
	txn, err := c.Begin(ctx)
	if err != nil {
		return nil, err
	}
	defer txn.Rollback()
	var out []*Channel
	err = scan(ctx, txn, kvclient.KeyRange{Start: []byte(channelPrefix), End: []byte(channelPrefix + "\xff")}, func(_, val []byte) error {
		ch := new(Channel)
		out = append(out, ch)
		return json.Unmarshal(val, ch)
	})
	return out, err
}

// EditChannels changes channels in one transaction, which is repeated if another one was faster.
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
		if !isRace(err) || ctx.Err() != nil {
			return err
		}
	}
}

func isRace(err error) bool {
	var (
		conflict *kvclient.WriteConflictError
		locked   *kvclient.LockTimeoutError
	)
	return errors.As(err, &conflict) || errors.As(err, &locked) || errors.Is(err, kvclient.ErrRolledBack)
}

// Edit is a change of channels under way.
type Edit struct {
	ctx context.Context
	txn *kvclient.Txn
}

// Get reads a channel; the error is ErrNoChannel if there is none.
func (e *Edit) Get(name string) (*Channel, error) {
	ch := new(Channel)
	found, err := getJSON(e.ctx, e.txn, channelKey(name), ch)
	if err == nil && !found {
		err = ErrNoChannel
	}
	return ch, err
}

// Put stores a channel.
func (e *Edit) Put(ch *Channel) error { return setJSON(e.txn, channelKey(ch.Name), ch) }

// Drop removes a channel and all that is known of it.
func (e *Edit) Drop(name string) error {
	if _, err := e.takeProgress(name); err != nil {
		return err
	}
	return errors.Join(e.txn.Delete(channelKey(name)), e.txn.Delete(stateKey(name)))
}

// SetPosition has a channel go on at a position, whatever it has applied so far.
func (e *Edit) SetPosition(name string, at Position) error {
	if err := e.txn.Delete(stateKey(name)); err != nil {
		return err
	}
	if _, err := e.takeProgress(name); err != nil {
		return err
	}
	at.Rows = 0
	return e.put(name, progress{Low: at, Epoch: e.txn.StartTS()})
}

// Position is how far a channel is.
func (e *Edit) Position(name string) (Position, error) {
	p, err := readProgress(e.ctx, e.txn, name)
	return p.Low, err
}

// Stop keeps whoever runs the channel from committing anything more.
func (e *Edit) Stop(name string) error {
	_, err := e.seize(name)
	return err
}

// seize takes over from whoever has run the channel until now.
func (e *Edit) seize(name string) (progress, error) {
	p, err := e.takeProgress(name)
	if err != nil {
		return p, err
	}
	p.Epoch = e.txn.StartTS()
	return p, e.put(name, p)
}

func (e *Edit) put(name string, p progress) error { return setJSON(e.txn, progressKey(name, 0), p) }

// takeProgress puts the records of all workers together, and removes them.
func (e *Edit) takeProgress(name string) (progress, error) {
	p, err := readProgress(e.ctx, e.txn, name)
	for _, key := range p.keys {
		err = errors.Join(err, e.txn.Delete(key))
	}
	return p, err
}

func getJSON(ctx context.Context, txn *kvclient.Txn, key []byte, into any) (found bool, err error) {
	val, err := txn.Get(ctx, key)
	if err != nil || val == nil {
		return false, err
	}
	if err := json.Unmarshal(val, into); err != nil {
		return false, fmt.Errorf("record of a replication channel: %w", err)
	}
	return true, nil
}

func setJSON(txn *kvclient.Txn, key []byte, from any) error {
	val, err := json.Marshal(from)
	if err != nil {
		return err
	}
	return txn.Set(key, val)
}

func scan(ctx context.Context, txn *kvclient.Txn, r kvclient.KeyRange, do func(key, val []byte) error) error {
	it := txn.Scan(ctx, r, false)
	defer it.Close()
	for {
		key, val, ok, err := it.Next()
		if err != nil || !ok {
			return err
		}
		if err := do(key, val); err != nil {
			return fmt.Errorf("record of a replication channel: %w", err)
		}
	}
}

// Names lists the channels.
func (e *Edit) Names() (names []string, err error) {
	err = scan(e.ctx, e.txn, kvclient.KeyRange{Start: []byte(channelPrefix), End: []byte(channelPrefix + "\xff")}, func(key, _ []byte) error {
		names = append(names, string(key[len(channelPrefix):]))
		return nil
	})
	return names, err
}

// Failed reports whether a channel that is to run has stopped with an error.
func (e *Edit) Failed(ch *Channel) (bool, error) {
	var s State
	_, err := getJSON(e.ctx, e.txn, stateKey(ch.Name), &s)
	return (&Status{Channel: ch, State: s}).HasFailed(), err
}

// CheckGTIDs returns an error if a text is no set of GTIDs.
func CheckGTIDs(text string) error {
	_, err := parseGTIDs(text)
	return err
}
