package node_test

import (
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/server/node"
	"github.com/scree-db/scree/storage/kvclient"
)

// certificates opens or creates a CA in dir and issues a certificate for 127.0.0.1.
func certificates(t *testing.T, dir string) certificate.Files {
	now := time.Now()
	ca, _, err := certificate.OpenAuthority(dir, time.Hour, now)
	require.NoError(t, err)
	cert, key, err := ca.Make(dir, "node", []string{"127.0.0.1"}, time.Hour, now)
	require.NoError(t, err)
	return certificate.Files{CA: dir + "/ca.pem", Cert: cert, Key: key}
}

// A cluster with TLS requires a client certificate from its own CA on all ports.
func TestClusterWithTLS(t *testing.T) {
	dir := t.TempDir()
	files := certificates(t, dir)
	secure, err := certificate.OpenMutual(files, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	c, err := node.StartCluster(testContext(t), node.ClusterOptions{Dir: t.TempDir(), Stores: 3, TLS: secure})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.WaitReady(testContext(t)))

	write := func(files certificate.Files, key string) error {
		ctx, cancel := context.WithTimeout(testContext(t), 10*time.Second)
		defer cancel()
		client, err := kvclient.Open(ctx, c.PDAddr(), kvclient.Options{TLS: files, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			return err
		}
		defer client.Close()
		txn, err := client.Begin(ctx)
		if err != nil {
			return err
		}
		defer txn.Rollback()
		if err := txn.Set([]byte(key), []byte("v")); err != nil {
			return err
		}
		return txn.Commit(ctx)
	}
	require.NoError(t, write(files, "a"))

	status := "https://" + c.Stores()[0].StatusAddr() + "/status"
	get := func(config *tls.Config) error {
		resp, err := (&http.Client{Transport: &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}}).Get(status)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			return errors.New(resp.Status)
		}
		return nil
	}
	require.NoError(t, get(secure.Client()))
	anonymous := secure.Client()
	anonymous.Certificates = nil
	require.ErrorContains(t, get(anonymous), "401", "a client without a certificate")
	stranger, err := certificate.OpenMutual(certificates(t, t.TempDir()), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	foreign := stranger.Client()
	foreign.RootCAs = anonymous.RootCAs
	require.Error(t, get(foreign), "a certificate of another authority")

	// Rotate the certificate while the cluster runs.
	require.NoError(t, os.Remove(files.Cert))
	require.NoError(t, os.Remove(files.Key))
	require.Equal(t, files, certificates(t, dir))
	require.NoError(t, write(files, "b"))
}

// The CA can be rotated while the cluster runs. The CA file holds both CAs during the transition.
func TestCARotation(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for background work of a cluster")
	}
	dir, next := t.TempDir(), t.TempDir()
	files := certificates(t, dir)
	secure, err := certificate.OpenMutual(files, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	c, err := node.StartCluster(testContext(t), node.ClusterOptions{Dir: t.TempDir(), TLS: secure})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.WaitReady(testContext(t)))

	successor := certificates(t, next)
	replace := func(to string, from ...string) {
		var text []byte
		for _, path := range from {
			part, err := os.ReadFile(path)
			require.NoError(t, err)
			text = append(text, part...)
		}
		require.NoError(t, os.WriteFile(to+".new", text, 0o600))
		require.NoError(t, os.Rename(to+".new", to))
	}
	replace(files.CA, files.CA, successor.CA)
	replace(files.Key, successor.Key)
	replace(files.Cert, successor.Cert)
	require.Eventually(t, func() bool { // a client that trusts only the new CA connects
		ctx, cancel := context.WithTimeout(testContext(t), 2*time.Second)
		defer cancel()
		client, err := kvclient.Open(ctx, c.PDAddr(), kvclient.Options{TLS: successor, Logger: slog.New(slog.DiscardHandler)})
		if err != nil {
			return false
		}
		defer client.Close()
		_, err = client.Begin(ctx)
		return err == nil
	}, time.Minute, 100*time.Millisecond)
	require.Eventually(t, func() bool { // so does the cluster's own client
		_, err := c.PD().Stores(testContext(t))
		return err == nil
	}, time.Minute, 100*time.Millisecond)
}
