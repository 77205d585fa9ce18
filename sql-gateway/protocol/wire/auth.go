package wire

import (
	"bytes"
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"sync"

	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// Account is what a Backend knows of a user: a plugin and the stored hash of the password, as mysql.user has them.
type Account struct {
	// User and Host are the account's name, of which the host may be a pattern.
	User, Host string
	// Incarnation distinguishes the accounts that have had this name.
	Incarnation int64
	// Plugin is mysql_native_password or caching_sha2_password.
	Plugin string
	// Hash is "*" and 40 hexadecimal digits, or "$A$005$" and salt and digest; empty for no password.
	Hash string
	// Native is the hash for mysql_native_password of an account with the other plugin: clients may then use either. Optional.
	Native string
	// Open: any password will do.
	Open bool
	// Verify checks the password itself, in place of Hash. Optional, for caching_sha2_password.
	Verify func(password string) bool
}

// Login is a client whose password was checked.
type Login struct {
	// User is the name that the client gave, and Host its address.
	User, Host string
	Account    Account
	// OK: the account exists, and the password is right.
	OK bool
	// UsingPassword: the client has sent one.
	UsingPassword bool
	// TLS describes an encrypted connection; nil: it is not.
	TLS *tls.ConnectionState
	// Connection is its id.
	Connection uint64
	// Addr is where the client is.
	Addr net.Addr
	// HandlesExpired: the client can have its user change an expired password.
	HandlesExpired bool
}

// Denied is the error of a login that fails for no other reason than user and password.
func (l *Login) Denied() error {
	using := "NO"
	if l.UsingPassword {
		using = "YES"
	}
	return mysql.NewErr(mysql.ErrAccessDenied, l.User, l.Host, using)
}

// NewAccount hashes a password for both plugins; an empty password gives an account without one.
func NewAccount(password string) Account {
	a := Account{Plugin: mysql.AuthCachingSha2Password}
	if password != "" {
		a.Hash, a.Native = auth.NewHashPassword(password, mysql.AuthCachingSha2Password), auth.EncodePassword(password)
	}
	return a
}

// verifier returns the plugin and the hash to check a client's password with. The plugin is the client's own wherever the
// account allows: a switch costs a round trip, and some client libraries have to load a plugin that they do not use by default.
func (a Account) verifier(client string) (plugin, hash string) {
	switch {
	case a.Verify != nil:
		return a.Plugin, ""
	case a.Hash == "" && client == mysql.AuthCachingSha2Password:
		return client, ""
	case a.Hash == "":
		return mysql.AuthNativePassword, ""
	case a.Native != "" && client != a.Plugin:
		return mysql.AuthNativePassword, a.Native
	default:
		return a.Plugin, a.Hash
	}
}

// Steps of caching_sha2_password in AuthMoreData packets.
const (
	authMoreData      = 0x01
	authSwitchRequest = 0xfe
	sha2RequestKey    = 0x02
	sha2FastOK        = 0x03
	sha2FullAuth      = 0x04
)

// authenticate checks the client against account, after a switch of plugins where one is needed. It leaves the client's last
// response in h.auth.
func (c *Conn) authenticate(h *hello, account Account) (bool, error) {
	plugin, hash := account.verifier(h.plugin)
	// An empty response can also mean that the client had no challenge for its plugin: that of the greeting is for another one,
	// and COM_CHANGE_USER comes without any from C libraries.
	silent := len(h.auth) == 0 && h.caps&mysql.ClientPluginAuth != 0 && (account.Verify != nil || hash != "" || h.plugin != greetingPlugin)
	if h.plugin != plugin || silent {
		if err := c.switchPlugin(h, plugin); err != nil {
			return false, err
		}
	}
	if account.Open {
		return true, nil
	}
	if account.Verify != nil {
		password, err := c.fullSha2()
		return err == nil && account.Verify(string(password)), err
	}
	if hash == "" {
		return len(trimNul(h.auth)) == 0, nil
	}
	switch plugin {
	case mysql.AuthNativePassword:
		return checkNative(c.salt, hash, h.auth), nil
	case mysql.AuthCachingSha2Password:
		return c.checkSha2(hash, h.auth)
	default:
		return false, fmt.Errorf("unknown authentication plugin %q", plugin)
	}
}

func trimNul(b []byte) []byte { return bytes.TrimRight(b, "\x00") }

// switchPlugin has the client answer a challenge for plugin.
func (c *Conn) switchPlugin(h *hello, plugin string) (err error) {
	if h.caps&mysql.ClientPluginAuth == 0 {
		return mysql.NewErr(mysql.ErrNotSupportedAuthMode)
	}
	p := c.io
	p.begin()
	p.out = append(p.out, authSwitchRequest)
	p.out = append(append(p.out, plugin...), 0)
	p.out = append(append(p.out, c.salt...), 0)
	h.auth, err = c.ask()
	return err
}

// ask sends the open packet and returns a copy of the client's answer.
func (c *Conn) ask() ([]byte, error) {
	if c.session == nil { // COM_CHANGE_USER has the timeouts of its session
		if err := c.beginLoginStep(); err != nil {
			return nil, err
		}
	}
	if err := c.io.end(); err != nil {
		return nil, err
	}
	if err := c.io.flush(); err != nil {
		return nil, err
	}
	b, err := c.io.read()
	return append([]byte(nil), b...), err
}

func checkNative(salt []byte, hash string, response []byte) bool {
	if len(hash) != 41 || len(response) != sha1.Size {
		return false
	}
	stored, err := auth.DecodePassword(hash)
	return err == nil && auth.CheckScrambledPassword(salt, stored, response)
}

// checkSha2 first tries the digest of an earlier login, which costs one round trip less; where that does not match, the
// password comes encrypted with this server's RSA key and is checked against the stored, salted hash.
func (c *Conn) checkSha2(hash string, response []byte) (bool, error) {
	response = trimSha2(response)
	if len(response) == 0 {
		return false, nil
	}
	if digest, ok := fastDigests.get(hash); ok && checkScrambledSha2(c.salt, digest, response) {
		c.moreData(sha2FastOK)
		return true, c.io.end()
	}
	password, err := c.fullSha2()
	if err != nil {
		return false, err
	}
	ok, err := auth.CheckHashingPassword([]byte(hash), string(password), mysql.AuthCachingSha2Password)
	if err != nil || !ok {
		return false, err
	}
	fastDigests.put(hash, password)
	return true, nil
}

func trimSha2(response []byte) []byte {
	if len(response) == sha256.Size {
		return response
	}
	return trimNul(response)
}

// checkScrambledSha2 tests response = SHA256(pw) xor SHA256(digest + salt) with digest = SHA256(SHA256(pw)).
func checkScrambledSha2(salt, digest, response []byte) bool {
	if len(response) != sha256.Size {
		return false
	}
	mask := sha256.Sum256(append(append([]byte(nil), digest...), salt...))
	subtle.XORBytes(mask[:], mask[:], response)
	got := sha256.Sum256(mask[:])
	return subtle.ConstantTimeCompare(got[:], digest) == 1
}

func (c *Conn) moreData(data ...byte) {
	c.io.begin()
	c.io.out = append(append(c.io.out, authMoreData), data...)
}

// fullSha2 has the client send its password: over TLS as it is, else encrypted with this server's key.
func (c *Conn) fullSha2() ([]byte, error) {
	c.moreData(sha2FullAuth)
	answer, err := c.ask()
	if err != nil {
		return nil, err
	}
	if c.tls != nil {
		return trimNul(answer), nil
	}
	key, err := serverKey()
	if err != nil {
		return nil, err
	}
	if len(answer) == 1 && answer[0] == sha2RequestKey {
		c.moreData(key.public...)
		if answer, err = c.ask(); err != nil {
			return nil, err
		}
	}
	if len(answer) != key.private.Size() {
		return c.plainPassword(answer)
	}
	plain, err := rsa.DecryptOAEP(sha1.New(), nil, key.private, answer, nil)
	if err != nil {
		return nil, fmt.Errorf("%w: password cannot be decrypted", errMalformed)
	}
	for i := range plain {
		plain[i] ^= c.salt[i%len(c.salt)]
	}
	return trimNul(plain), nil
}

// plainPassword is for clients that prefer TLS, and send the password as if they had it: MariaDB's do. Within this machine nobody else has read it.
func (c *Conn) plainPassword(answer []byte) ([]byte, error) {
	if addr, ok := c.client.(*net.TCPAddr); ok && !addr.IP.IsLoopback() {
		return nil, &mysql.SQLError{Code: codeInsecure, State: mysql.DefaultMySQLState, Message: "Authentication requires secure connection: " +
			"the client has sent the password without encryption. Set up TLS, or use mysql_native_password, and change the password"}
	}
	return trimNul(answer), nil
}

// codeInsecure is ER_SECURE_TRANSPORT_REQUIRED.
const codeInsecure = 3159

type rsaKey struct {
	private *rsa.PrivateKey
	public  []byte // PEM
}

// serverKey makes this process's key pair when the first password has to be sent.
var serverKey = sync.OnceValues(func() (*rsaKey, error) {
	private, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return nil, fmt.Errorf("RSA key for passwords: %w", err)
	}
	der, err := x509.MarshalPKIXPublicKey(&private.PublicKey)
	if err != nil {
		return nil, fmt.Errorf("RSA key for passwords: %w", err)
	}
	return &rsaKey{private, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})}, nil
})

// digestCache maps stored hashes to SHA256(SHA256(password)) of passwords that matched them: what "caching" in the
// plugin's name means. A changed password has a new stored hash and so never meets an old entry.
type digestCache struct {
	mu sync.Mutex
	m  map[string][]byte
}

const digestCacheSize = 10_000

var fastDigests = digestCache{m: make(map[string][]byte)}

func (d *digestCache) get(hash string) ([]byte, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	digest, ok := d.m[hash]
	return digest, ok
}

func (d *digestCache) put(hash string, password []byte) {
	once := sha256.Sum256(password)
	twice := sha256.Sum256(once[:])
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.m) >= digestCacheSize {
		clear(d.m)
	}
	d.m[hash] = twice[:]
}
