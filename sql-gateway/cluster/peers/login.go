package peers

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// Gateways authenticate to each other with a signature instead of a password. The signature covers the caller's number, the address
// that it connects to, and the time. The placement driver stores only the public keys, so reading its records is not enough to log
// in.

// peerClockSkew is the maximum tolerated clock difference between two gateways.
const peerClockSkew = 10 * time.Minute

// peerMessage returns the message that a gateway signs to log in to the gateway at addr.
func peerMessage(number uint32, addr string, at int64) []byte {
	return fmt.Appendf(nil, "scree gateway %d logs in to %s at %d", number, addr, at)
}

// Password returns the password with which this gateway logs in to the gateway at addr.
func (c *Cluster) Password(addr string) string {
	number, at := c.Member.Number(), c.Clock.Now().Unix()
	signature := ed25519.Sign(c.peerKey, peerMessage(number, addr, at))
	return fmt.Sprintf("%d %d %s", number, at, base64.RawStdEncoding.EncodeToString(signature))
}

// Account returns the account that other gateways log in to.
func (c *Cluster) Account(ctx context.Context) wire.Account {
	return wire.Account{
		User: connections.PeerUser, Plugin: mysql.AuthCachingSha2Password,
		Verify: func(password string) bool { return c.isPeerPassword(ctx, password) },
	}
}

// historyPurpose extends the address in a signature for the activity history, so that it cannot serve as a password.
const historyPurpose = " for its history"

// SignHistoryRequest returns the proof that a request for the history of the gateway at addr comes from a gateway.
func (c *Cluster) SignHistoryRequest(addr string) string { return c.Password(addr + historyPurpose) }

// IsHistoryRequest checks the result of SignHistoryRequest.
func (c *Cluster) IsHistoryRequest(ctx context.Context, signature string) bool {
	return c.isSigned(ctx, signature, c.Self.Addr+historyPurpose)
}

// isPeerPassword reports whether password is a recent, valid signature of a registered gateway for this gateway's address.
func (c *Cluster) isPeerPassword(ctx context.Context, password string) bool {
	return c.isSigned(ctx, password, c.Self.Addr)
}

func (c *Cluster) isSigned(ctx context.Context, password, addr string) bool {
	signed, err := IsSigned(password, addr, c.Clock.Now(), func() ([]coordination.Gateway, error) { return c.Gateways(ctx) })
	if err != nil {
		c.log.Warn("cannot check another gateway's login", "err", err)
	}
	return signed
}

// IsSigned reports whether password is a recent result of Password for addr, from one of the gateways that registered returns.
func IsSigned(password, addr string, now time.Time, registered func() ([]coordination.Gateway, error)) (bool, error) {
	var (
		number uint32
		at     int64
		text   string
	)
	if n, err := fmt.Sscan(password, &number, &at, &text); n != 3 || err != nil || len(strings.Fields(password)) != 3 {
		return false, nil
	}
	signature, err := base64.RawStdEncoding.DecodeString(text)
	if skew := now.Sub(time.Unix(at, 0)); err != nil || skew.Abs() > peerClockSkew {
		return false, nil
	}
	gateways, err := registered()
	if err != nil {
		return false, err
	}
	for _, g := range gateways {
		if g.Number == number && len(g.PublicKey) == ed25519.PublicKeySize {
			return ed25519.Verify(g.PublicKey, peerMessage(number, addr, at), signature), nil
		}
	}
	return false, nil
}
