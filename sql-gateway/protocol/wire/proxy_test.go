package wire

import (
	"bufio"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

const (
	proxyLine      = "PROXY TCP4 192.0.2.7 192.0.2.1 5000 4000\r\n"
	proxySignature = "\r\n\r\n\x00\r\nQUIT\n"
	proxyAddresses = "\xc0\x00\x02\x07\xc0\x00\x02\x01\x13\x88\x0f\xa0" // those of proxyLine
	proxyBinary    = proxySignature + "\x21\x11\x00\x0c" + proxyAddresses
)

// proxyHeaders has the client of each header that comes from 198.51.100.1:9, or "" if the header is malformed.
var proxyHeaders = map[string]string{
	proxyLine:   "192.0.2.7:5000",
	proxyBinary: "192.0.2.7:5000",
	proxySignature + "\x21\x11\x00\x10" + proxyAddresses + "\x04\x00\x01x": "192.0.2.7:5000", // with an extension
	"PROXY TCP6 2001:db8::7 2001:db8::1 5000 4000\r\n":                     "[2001:db8::7]:5000",

	"":                                  "198.51.100.1:9",
	"PROXY UNKNOWN\r\n":                 "198.51.100.1:9",
	proxySignature + "\x20\x00\x00\x00": "198.51.100.1:9", // LOCAL
	proxySignature + "\x20\x11\x00\x0c" + proxyAddresses: "198.51.100.1:9",
	"PROXY TCP4 127.0.0.1 127.0.0.1 5000 4000\r\n":       "198.51.100.1:9",

	"PROXY TCP4 localhost 192.0.2.1 5000 4000\r\n":       "",
	"PROXY UNKNOWN" + strings.Repeat(" ", 100) + "\r\n":  "",
	proxySignature + "\x21\x11\xff\xff" + proxyAddresses: "",
	proxySignature + "\x31\x11\x00\x0c" + proxyAddresses: "",
}

// behindProxy returns a greeted connection from a trusted proxy, whose input arrives byte by byte.
func behindProxy(input string) *Conn {
	return &Conn{
		client: &net.TCPAddr{IP: net.IPv4(198, 51, 100, 1), Port: 9}, fromProxy: true,
		io: &packets{r: bufio.NewReader(iotest.OneByteReader(strings.NewReader(input))), seq: 1, limit: handshakeLimit},
	}
}

func TestProxyHeaders(t *testing.T) {
	for header, client := range proxyHeaders {
		c := behindProxy(header + "\x02\x00\x00\x01hi")
		err := c.readProxyHeader()
		if client == "" {
			require.ErrorIs(t, err, errMalformed, "%q", header)
			continue
		}
		require.NoError(t, err, "%q", header)
		require.Equal(t, client, c.RemoteAddr(), "%q", header)
		packet, err := c.io.read()
		require.NoError(t, err, "%q", header)
		require.Equal(t, "hi", string(packet))
	}
}

// Only a trusted peer may send a header, and only one: a second one would be its client's.
func TestProxyHeaderNeedsTrust(t *testing.T) {
	trusting, other := startFake(t, netip.MustParsePrefix("127.0.0.0/8")), startFake(t, netip.MustParsePrefix("192.0.2.0/24"))
	send := func(f *fakeServer, header string) *rawClient {
		c := dialRaw(t, f)
		_, err := io.WriteString(c.net, header)
		require.NoError(t, err)
		return c
	}
	for _, header := range []string{proxyLine, proxyBinary} {
		send(trusting, header).login(0)
		require.Equal(t, "192.0.2.7", (<-trusting.opened).conn.Host())

		c := send(other, header)
		c.seq++ // as after the client's response
		require.EqualValues(t, mysql.ErrHostNotPrivileged, errorCode(c.get()))
		require.EqualValues(t, mysql.ErrNetPacketsOutOfOrder, errorCode(send(trusting, header+header).get()))
	}
}

func FuzzProxyHeader(f *testing.F) {
	for header := range proxyHeaders {
		f.Add(header)
	}
	f.Fuzz(func(t *testing.T, input string) {
		if c := behindProxy(input); c.readProxyHeader() == nil {
			require.NotNil(t, net.ParseIP(c.Host()))
		}
	})
}
