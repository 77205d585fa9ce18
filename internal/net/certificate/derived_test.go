package certificate

import (
	"crypto/tls"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
)

var oldSecret, newSecret = strings.Repeat("0123456789abcdef", 4), strings.Repeat("fedcba9876543210", 4)

// secretMember is a process whose secret can be edited.
type secretMember struct {
	*Mutual
	dir string
	now time.Time
}

func newSecretMember(t *testing.T, text string) *secretMember {
	m := &secretMember{dir: t.TempDir(), now: time.Now()}
	m.edit(t, text)
	var err error
	m.Mutual, err = OpenMember(m.dir, []string{"localhost"}, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	m.source.now = func() time.Time { return m.now }
	return m
}

func (m *secretMember) edit(t *testing.T, text string) {
	path := filepath.Join(m.dir, SecretFile)
	m.now = m.now.Add(time.Hour)
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	require.NoError(t, os.Chtimes(path, m.now, m.now))
}

// shakeHands connects a client to a server that it knows by name, and returns the error of either.
func shakeHands(t *testing.T, client, server *tls.Config, name string) error {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	var serving errgroup.Group
	serving.Go(func() error {
		conn, err := l.Accept()
		if err != nil {
			return err
		}
		defer conn.Close()
		return tls.Server(conn, server).Handshake()
	})
	client.ServerName = name
	conn, err := tls.Dial("tcp", l.Addr().String(), client)
	refused := serving.Wait()
	if err != nil {
		return err
	}
	_ = conn.Close() // the server may have closed first
	return refused
}

// Processes of all releases must derive the same authority. The key was computed with OpenSSL.
func TestDerivationIsStable(t *testing.T) {
	a, err := deriveAuthority(oldSecret)
	require.NoError(t, err)
	require.Equal(t, "Scree cluster b83a2d5669844609", a.cert.Subject.CommonName)
	again, err := deriveAuthority(oldSecret)
	require.NoError(t, err)
	require.Equal(t, a.cert.Raw, again.cert.Raw, "a restart would rewrite the files, which fails on a full disk")
}

func TestMemberAnswersToAnyName(t *testing.T) {
	a, b := newSecretMember(t, oldSecret), newSecretMember(t, "\ufeff"+oldSecret+"\r\n")
	for _, name := range []string{"localhost", "scree-sql.shop.svc", "127.0.0.1"} {
		require.NoError(t, shakeHands(t, a.Client(), b.Server(), name))
	}
	require.Error(t, shakeHands(t, a.Client(), newSecretMember(t, newSecret).Server(), "localhost"))
}

// Two members reach each other at each moment of the three steps, also with the files that etcd reads. Then the old secret is void.
func TestReplaceSecret(t *testing.T) {
	members := []*secretMember{newSecretMember(t, oldSecret), newSecretMember(t, oldSecret)}
	for _, step := range []string{oldSecret + "\n" + newSecret, newSecret + "\n" + oldSecret, newSecret} {
		for i, m := range members {
			m.edit(t, step)
			other := members[1-i]
			require.NoError(t, shakeHands(t, m.Client(), other.Server(), "localhost"))
			require.NoError(t, shakeHands(t, other.Client(), m.Server(), "localhost"))
			ofFiles, err := OpenMutual(m.Files(), slog.New(slog.DiscardHandler))
			require.NoError(t, err)
			require.NoError(t, shakeHands(t, ofFiles.Client(), other.Server(), "localhost"))
		}
	}
	former := newSecretMember(t, oldSecret+" "+newSecret)
	require.Error(t, shakeHands(t, former.Client(), members[0].Server(), "localhost"))

	members[0].edit(t, "half-writt")
	require.NoError(t, shakeHands(t, members[1].Client(), members[0].Server(), "localhost"), "a bad file changes nothing")
}

func TestRemovedSecretEndsConnections(t *testing.T) {
	server := newSecretMember(t, oldSecret+" "+newSecret)
	l, err := tls.Listen("tcp", "127.0.0.1:0", server.Server())
	require.NoError(t, err)
	defer l.Close()
	connect := func(secret string) (served net.Conn) {
		var dialing errgroup.Group
		config := newSecretMember(t, secret).Client()
		dialing.Go(func() error {
			conn, err := tls.Dial("tcp", l.Addr().String(), config)
			if err == nil {
				t.Cleanup(func() { conn.Close() })
			}
			return err
		})
		served, err := l.Accept()
		require.NoError(t, err)
		require.NoError(t, served.(*tls.Conn).Handshake())
		require.NoError(t, dialing.Wait())
		return served
	}
	withOld, withNew := connect(oldSecret), connect(newSecret+" "+oldSecret)
	runtime.GC() // the server keeps only weak references
	server.edit(t, newSecret)
	server.Check()
	_, err = withOld.Write([]byte("x"))
	require.ErrorIs(t, err, net.ErrClosed)
	_, err = withNew.Write([]byte("x"))
	require.NoError(t, err)
}

func TestClientCannotPoseAsServer(t *testing.T) {
	m := newSecretMember(t, oldSecret)
	ca, _, err := (&Secret{[]string{oldSecret}}).OpenAuthority(m.dir)
	require.NoError(t, err)
	cert, key, err := ca.Make(m.dir, "app", nil, time.Hour, time.Now())
	require.NoError(t, err)
	app, err := OpenMutual(Files{CA: m.Files().CA, Cert: cert, Key: key}, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	require.NoError(t, shakeHands(t, app.Client(), m.Server(), "localhost"))
	require.Error(t, shakeHands(t, m.Client(), app.Server(), "localhost"))
}

func FuzzParseSecret(f *testing.F) {
	for _, text := range []string{"", " \n", "hunter2", oldSecret + " hunter2", oldSecret + "\r\n" + newSecret} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		s, err := parseSecret(text, "the file")
		if err != nil {
			require.Regexp(t, `^the file( has no secret|: a secret has at least 32 [a-zA-Z ,.:-]+ 32)$`, err.Error())
			return
		}
		require.NotEmpty(t, s.values)
		for _, v := range s.values {
			require.GreaterOrEqual(t, len(v), secretLengthMin)
		}
	})
}
