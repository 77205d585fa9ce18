package authz

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"strings"
)

// Config holds the authorization rules.
type Config struct {
	// AllowedCN lists the certificate common names that have full access: those of the cluster's own processes.
	AllowedCN []string
	Clients   []Client
	// RootIsOpen is set, instead of the above, for ports in plain text on loopback. It reports whether root needs no password.
	RootIsOpen func(context.Context) (bool, error)
}

// caller describes the connection over which a request has arrived.
type caller struct {
	TLS    *tls.ConnectionState // nil for plain text
	Local  net.Addr             // as the connection's LocalAddr returns it
	Remote net.Addr
}

// Client configures a client with restricted access.
type Client struct {
	// Name is the common name of the client's certificate. If the client has a token, Name only labels it.
	Name string `toml:"name"`
	// TokenSHA256 is the hexadecimal SHA-256 hash of the client's bearer token. If it is set, the client's certificate may have any
	// name.
	TokenSHA256 string `toml:"token-sha256"`
	// Read and Write list key ranges in the syntax of parseKeys. Write access implies read access.
	Read  []string `toml:"read"`
	Write []string `toml:"write"`
	// Admin allows the client to inspect and administer the cluster.
	Admin bool `toml:"admin"`
}

// FindKeyspace returns the ID of the named keyspace.
type FindKeyspace func(ctx context.Context, name string) (id uint32, err error)

// Guard enforces the rules. It is safe for concurrent use: its maps do not change after New.
type Guard struct {
	members map[string]bool
	byName  map[string]*client
	byToken map[[sha256.Size]byte]*client
	local   *localUsers // nil if clients have certificates
	find    FindKeyspace
	log     *slog.Logger
}

// New returns a guard, or nil if c has no rules. find may be nil on a server that serves no keys.
func New(c Config, find FindKeyspace, log *slog.Logger) (*Guard, error) {
	switch {
	case len(c.AllowedCN) > 0:
	case len(c.Clients) > 0:
		return nil, errors.New("client rules require cert-allowed-cn: the common names of the cluster's own certificates")
	case c.RootIsOpen != nil:
		return &Guard{local: &localUsers{rootIsOpen: c.RootIsOpen}, log: log}, nil
	default:
		return nil, nil
	}
	g := &Guard{
		members: make(map[string]bool), byName: make(map[string]*client), byToken: make(map[[sha256.Size]byte]*client),
		find: find, log: log,
	}
	for _, name := range c.AllowedCN {
		g.members[name] = true
	}
	for i := range c.Clients {
		if err := g.add(&c.Clients[i]); err != nil {
			return nil, fmt.Errorf("client %q: %w", c.Clients[i].Name, err)
		}
	}
	return g, nil
}

func (g *Guard) add(c *Client) error {
	own := &client{name: c.Name, admin: c.Admin}
	var err error
	if own.keys, err = parseGrants(c.Read, c.Write); err != nil {
		return err
	}
	switch {
	case c.Name == "":
		return errors.New("name is missing")
	case c.TokenSHA256 != "":
		hash, err := hex.DecodeString(c.TokenSHA256)
		if err != nil || len(hash) != sha256.Size {
			return fmt.Errorf("token-sha256 must have %d hexadecimal digits", 2*sha256.Size)
		}
		if g.byToken[[sha256.Size]byte(hash)] != nil {
			return errors.New("another client has the same token")
		}
		g.byToken[[sha256.Size]byte(hash)] = own
	case g.members[c.Name] || g.byName[c.Name] != nil:
		return errors.New("duplicate rule for this name")
	default:
		g.byName[c.Name] = own
	}
	return nil
}

// client is a client with restricted access.
type client struct {
	name  string
	admin bool
	keys  *grants
}

// errUnknown is returned for a client that has no rule.
var errUnknown = errors.New("no rule for this client: see security.cert-allowed-cn and security.clients")

// identify authenticates the caller. It returns a nil client for one of the cluster's own processes. A token takes precedence over
// the certificate.
func (g *Guard) identify(ctx context.Context, from caller, authorization []string) (*client, error) {
	if g.local != nil {
		return nil, g.local.admit(ctx, from)
	}
	if from.TLS == nil || len(from.TLS.VerifiedChains) == 0 {
		return nil, errors.New("no certificate: use the cluster's secret, or a certificate from scree cert")
	}
	for _, value := range authorization {
		if token, ok := strings.CutPrefix(value, "Bearer "); ok {
			if c := g.byToken[sha256.Sum256([]byte(token))]; c != nil {
				return c, nil
			}
			return nil, errors.New("unknown token")
		}
	}
	name := from.TLS.VerifiedChains[0][0].Subject.CommonName
	if g.members[name] {
		return nil, nil
	}
	if c := g.byName[name]; c != nil {
		return c, nil
	}
	return nil, fmt.Errorf("certificate %q: %w", name, errUnknown)
}

// may reports whether the client has the required privilege. It does not check keys.
func (c *client) may(need Need) bool {
	switch need {
	case Known, Keys:
		return true
	case Admin:
		return c.admin
	default:
		return false
	}
}

// DeniedError reports an action that a client is not allowed to perform.
type DeniedError struct{ Client, What string }

func (e *DeniedError) Error() string {
	return "permission denied: client " + e.Client + " may not " + e.What
}

type contextKey struct{}

// hasClients reports whether any caller can be restricted.
func (g *Guard) hasClients() bool { return g != nil && len(g.byName)+len(g.byToken) > 0 }

// Check returns a *DeniedError if the client in ctx may not call the method, such as /tikvpb.Tikv/KvGet, or may not access the keys
// in req. Calls from within the process have no client and are always allowed.
func (g *Guard) Check(ctx context.Context, method string, req any) error {
	if !g.hasClients() {
		return nil
	}
	c, _ := ctx.Value(contextKey{}).(*client)
	if c == nil {
		return nil
	}
	need := methods[method]
	var what string
	switch {
	case !c.may(need):
		what = "call " + method
	case need == Keys:
		set, err := c.keys.resolve(ctx, g.find)
		if err != nil {
			return &DeniedError{c.name, "use its keyspaces, which cannot be found: " + err.Error()}
		}
		what = set.violation(req)
	}
	if what == "" {
		return nil
	}
	g.log.Warn("client refused", "client", c.name, "method", method)
	return &DeniedError{c.name, what}
}

// Writable returns the ranges of transactional keys that the client in ctx may write. all is true if the client is unrestricted.
func (g *Guard) Writable(ctx context.Context) (ranges []Range, all bool) {
	if !g.hasClients() {
		return nil, true
	}
	c, _ := ctx.Value(contextKey{}).(*client)
	if c == nil {
		return nil, true
	}
	set, err := c.keys.resolve(ctx, g.find)
	if err != nil {
		return nil, false // Check has already denied the request
	}
	return set.write.txn, false
}
