package wire

import (
	"crypto/sha1"
	"crypto/subtle"
	"encoding/binary"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

// answerGreeting logs in as a client that names plugin, or none if that is empty, and returns the server's reply.
func (c *rawClient) answerGreeting(user, plugin string, response []byte) []byte {
	caps := uint32(mysql.ClientProtocol41 | mysql.ClientSecureConnection)
	if plugin != "" {
		caps |= mysql.ClientPluginAuth
	}
	b := binary.LittleEndian.AppendUint32(nil, caps)
	b = binary.LittleEndian.AppendUint32(b, 1<<24)
	b = append(b, 45)
	b = append(b, make([]byte, 23)...)
	b = append(append(b, user...), 0, byte(len(response)))
	b = append(b, response...)
	if plugin != "" {
		b = append(append(b, plugin...), 0)
	}
	c.put(b)
	return c.get()
}

// nativeResponse is SHA1(password) xor SHA1(salt + SHA1(SHA1(password))).
func nativeResponse(salt []byte, password string) []byte {
	once := sha1.Sum([]byte(password))
	twice := sha1.Sum(once[:])
	mask := sha1.Sum(append(append([]byte(nil), salt...), twice[:]...))
	subtle.XORBytes(mask[:], mask[:], once[:])
	return mask[:]
}

func switchTo(plugin string) string { return "\xfe" + plugin + "\x00" }

// TestPluginOfClient: a client that prefers another plugin than the greeting's sends it no response, as libmysqlclient 8 and 9 do.
// It is asked with its own plugin, whether it has a password or not.
func TestPluginOfClient(t *testing.T) {
	f := startFake(t)
	f.accounts["app"] = NewAccount("secret")
	for _, user := range []string{"root", "app"} {
		c := dialRaw(t, f)
		reply := c.answerGreeting(user, mysql.AuthCachingSha2Password, nil)
		require.Contains(t, string(reply), switchTo(mysql.AuthCachingSha2Password))
		c.put([]byte("not the password"))
		reply = c.get()
		if user == "app" { // the password itself is wanted, under the server's key
			require.Equal(t, []byte{authMoreData, sha2FullAuth}, reply)
			continue
		}
		require.Equal(t, uint16(mysql.ErrAccessDenied), binary.LittleEndian.Uint16(reply[1:]))
	}
	c := dialRaw(t, f)
	c.answerGreeting("root", mysql.AuthCachingSha2Password, nil)
	c.put(nil)
	require.Equal(t, mysql.OKHeader, c.get()[0])
	c = dialRaw(t, f)
	require.Contains(t, string(c.answerGreeting("app", "dialog", []byte("x"))), switchTo(mysql.AuthNativePassword))
}

// TestNoPluginName: clients from before plugins know mysql_native_password alone, and cannot be asked for another.
func TestNoPluginName(t *testing.T) {
	f := startFake(t)
	f.accounts["app"] = NewAccount("secret")
	f.accounts["sha2"] = Account{Plugin: mysql.AuthCachingSha2Password, Hash: NewAccount("secret").Hash}
	for _, c := range []struct {
		user, password string
		code           uint16
	}{
		{"root", "", 0}, {"app", "secret", 0}, {"app", "wrong", mysql.ErrAccessDenied}, {"app", "", mysql.ErrAccessDenied},
		{"sha2", "secret", mysql.ErrNotSupportedAuthMode},
	} {
		client := dialRaw(t, f)
		var response []byte
		if c.password != "" {
			response = nativeResponse(client.salt, c.password)
		}
		reply := client.answerGreeting(c.user, "", response)
		if c.code == 0 {
			require.Equal(t, mysql.OKHeader, reply[0], "%v", c)
			continue
		}
		require.Equal(t, mysql.ErrHeader, reply[0], "%v", c)
		require.Equal(t, c.code, binary.LittleEndian.Uint16(reply[1:]), "%v", c)
	}
}

// TestChangeUserAsks: C libraries send COM_CHANGE_USER without a response and wait to be asked.
func TestChangeUserAsks(t *testing.T) {
	f := startFake(t)
	f.accounts["app"] = NewAccount("secret")
	c := dialRaw(t, f)
	c.login(0)
	arg := append([]byte("app\x00\x00\x00\x2d\x00"), mysql.AuthNativePassword+"\x00"...)
	require.Contains(t, string(c.command(mysql.ComChangeUser, arg)), switchTo(mysql.AuthNativePassword))
	c.put(nativeResponse(c.salt, "secret"))
	require.Equal(t, mysql.OKHeader, c.get()[0])
}

// TestPlainPassword: MariaDB's clients that prefer TLS send the password as it is where there is none. Nobody else reads it within a machine.
func TestPlainPassword(t *testing.T) {
	f := startFake(t)
	f.accounts["app"] = Account{Plugin: mysql.AuthCachingSha2Password, Hash: NewAccount("plain").Hash}
	for password, header := range map[string]byte{"plain": mysql.OKHeader, "wrong": mysql.ErrHeader} {
		c := dialRaw(t, f)
		c.answerGreeting("app", mysql.AuthCachingSha2Password, nil)
		c.put([]byte("no digest that the server knows"))
		require.Equal(t, []byte{authMoreData, sha2FullAuth}, c.get())
		c.put([]byte(password + "\x00"))
		require.Equal(t, header, c.get()[0], password)
	}
}
