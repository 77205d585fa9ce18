package objectstore

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
)

// tokenService stands in for STS. It accepts the token "valid", and throttles each other request.
type tokenService struct {
	token    string // the path of the file
	granted  atomic.Int32
	requests atomic.Int32
}

func startTokenService(t *testing.T, lifetime time.Duration) *tokenService {
	s := &tokenService{token: filepath.Join(t.TempDir(), "token")}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		const namespace = ` xmlns="https://sts.amazonaws.com/doc/2011-06-15/"`
		assert.Equal(t, []string{"arn:role", "backups"}, []string{r.FormValue("RoleArn"), r.FormValue("RoleSessionName")})
		code := "InvalidIdentityToken"
		if s.requests.Add(1)%2 == 1 {
			code = "Throttling"
		} else if r.FormValue("WebIdentityToken") == "valid" {
			s.granted.Add(1)
			fmt.Fprintf(w, "<AssumeRoleWithWebIdentityResponse%s><AssumeRoleWithWebIdentityResult><Credentials>"+
				"<AccessKeyId>%s</AccessKeyId><SecretAccessKey>s</SecretAccessKey><Expiration>%s</Expiration>"+
				"</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>",
				namespace, objectstoretest.AccessKey, time.Now().Add(lifetime).Format(time.RFC3339))
			return
		}
		w.WriteHeader(http.StatusBadRequest)
		fmt.Fprintf(w, "<ErrorResponse%s><Error><Code>%s</Code><Message>private</Message></Error></ErrorResponse>", namespace, code)
	}))
	t.Cleanup(server.Close)
	t.Setenv("AWS_ENDPOINT_URL_STS", server.URL)
	t.Setenv("AWS_WEB_IDENTITY_TOKEN_FILE", s.token)
	t.Setenv("AWS_ROLE_ARN", "arn:role")
	t.Setenv("AWS_ROLE_SESSION_NAME", "backups")
	require.NoError(t, os.WriteFile(s.token, []byte("valid"), 0o600))
	return s
}

// getMissing opens a bucket without keys in its URL, and reads an object that it lacks.
func getMissing(t *testing.T) error {
	s, err := Policy{}.Open("s3://bucket/dir?region=eu-central-1")
	require.NoError(t, err)
	s.(*bucket).backoff.first = time.Microsecond
	_, err = s.Get(t.Context(), "a")
	return err
}

func TestWebIdentity(t *testing.T) {
	server := objectstoretest.Start(t)
	server.Isolate(t)
	sts := startTokenService(t, time.Hour)
	objectstoretest.SetCredentials(t)
	require.ErrorIs(t, getMissing(t), fs.ErrNotExist)
	require.Zero(t, sts.requests.Load(), "keys come first")

	t.Setenv("AWS_ACCESS_KEY_ID", "")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "")
	for range 3 {
		require.ErrorIs(t, getMissing(t), fs.ErrNotExist)
	}
	require.EqualValues(t, 1, sts.granted.Load(), "buckets share the keys")
	_, err := Policy{AllowUnlisted: true}.Open("s3://bucket/dir?endpoint=http://127.0.0.1:1")
	require.ErrorIs(t, err, ErrEndpoint, "the keys are those of the process")
}

func TestWebIdentityIsRenewed(t *testing.T) {
	server := objectstoretest.Start(t)
	server.Isolate(t)
	sts := startTokenService(t, -time.Minute)
	require.ErrorIs(t, getMissing(t), fs.ErrNotExist)
	sent := server.Requests(http.MethodGet)

	require.NoError(t, os.WriteFile(sts.token, []byte("revoked"), 0o600))
	err := getMissing(t)
	require.ErrorContains(t, err, "web identity: InvalidIdentityToken")
	require.NotContains(t, err.Error(), "private")

	require.NoError(t, os.Remove(sts.token))
	err = getMissing(t)
	require.ErrorContains(t, err, sts.token)
	require.NotErrorIs(t, err, fs.ErrNotExist, "that would be the object")
	require.Equal(t, sent, server.Requests(http.MethodGet), "no request is anonymous")
}

// dueProvider has keys whose renewal is always due.
type dueProvider struct {
	credentials.Provider
	keys     credentials.Value
	err      error
	requests int
}

func (*dueProvider) IsExpired() bool { return true }

func (p *dueProvider) RetrieveWithCredContext(*credentials.CredContext) (credentials.Value, error) {
	p.requests++
	return p.keys, p.err
}

// While STS fails, the keys serve until they expire, and not every request asks for new ones.
func TestWebIdentityOutlastsFailedRenewal(t *testing.T) {
	now := time.Now()
	sts := &dueProvider{keys: credentials.Value{AccessKeyID: "old", Expiration: now.Add(10 * time.Minute)}}
	creds := credentials.New(&identityProvider{Provider: sts, now: func() time.Time { return now }})
	want := func(key string, requests int) {
		v, err := creds.GetWithContext(nil)
		require.NoError(t, err)
		require.Equal(t, []any{key, requests}, []any{v.AccessKeyID, sts.requests})
	}
	want("old", 1)
	sts.keys, sts.err = credentials.Value{}, errStalled
	want("old", 2)
	want("old", 2)
	now = now.Add(time.Minute)
	want("old", 3)
	now = now.Add(9 * time.Minute)
	_, err := creds.GetWithContext(nil)
	require.ErrorAs(t, err, new(*identityError))
	sts.keys, sts.err = credentials.Value{AccessKeyID: "new"}, nil
	want("new", 5)
}
