package objectstore

import (
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
)

// The credentials of the process go to configured endpoints only. Open sends no request.
func TestPolicy(t *testing.T) {
	objectstoretest.Start(t).Isolate(t)
	objectstoretest.SetCredentials(t)
	const keys = "&access-key=k&secret-access-key=s"
	check := func(p Policy, allowed bool, queries ...string) {
		t.Helper()
		for _, query := range queries {
			if _, err := p.Open("s3://bucket/dir?" + query); allowed {
				require.NoError(t, err, query)
			} else {
				require.ErrorIs(t, err, ErrEndpoint, query)
			}
		}
	}
	t.Setenv("AWS_ENDPOINT_URL", "https://own.test")
	p := Policy{Endpoints: []string{"http://listed.test:9000", "https://*.hosts.test"}}
	for _, p.AllowUnlisted = range []bool{false, true} {
		check(p, true, "", "region=eu-west-1", "endpoint=OWN.test:443/", "endpoint=http://listed.test:9000",
			"endpoint=hosts.test&force-path-style=false", "endpoint=own.test"+keys)
		check(p, false, "endpoint=other.test", "endpoint=http://own.test", "endpoint=own.test:444", "endpoint=own.test.other.test",
			"endpoint=https://own.test@other.test", "endpoint=http://listed.test", "force-path-style=false", "endpoint=a.hosts.test",
			"endpoint=s3.amazonaws.com")
		check(p, p.AllowUnlisted, "endpoint=other.test"+keys)
	}
	t.Setenv("AWS_ENDPOINT_URL", "")
	check(Policy{}, true, "", "force-path-style=false", "endpoint=s3.eu-central-1.amazonaws.com")
	check(Policy{}, false, "endpoint=http://s3.amazonaws.com", "endpoint=s3.eu-central-1.amazonaws.com.other.test",
		"endpoint=ec2-192-0-2-1.compute-1.amazonaws.com", "endpoint=s3-1.eu-west-1.elb.amazonaws.com")
}

// A process without credentials reads public buckets at any endpoint, and does not start signing those requests later.
func TestPolicyWithoutCredentials(t *testing.T) {
	objectstoretest.Start(t).Isolate(t)
	other := objectstoretest.Start(t)
	location := "s3://bucket?endpoint=" + other.Endpoint()
	_, err := Policy{}.Open(location)
	require.ErrorIs(t, err, ErrEndpoint)
	s, err := Policy{AllowUnlisted: true}.Open(location)
	require.NoError(t, err)
	objectstoretest.SetCredentials(t)
	_, err = s.Get(t.Context(), "a")
	require.ErrorIs(t, err, fs.ErrPermission)
	require.NotZero(t, other.Requests(http.MethodGet))
}

// Region and endpoint come from the URL, the environment, or the profile, in that order.
func TestSharedConfiguration(t *testing.T) {
	objectstoretest.Start(t).Isolate(t)
	t.Setenv("AWS_ENDPOINT_URL", "")
	file := filepath.Join(os.Getenv("HOME"), ".aws", "config")
	require.NoError(t, os.Mkdir(filepath.Dir(file), 0o700))
	require.NoError(t, os.WriteFile(file, []byte(`[default]
region = r1
endpoint_url = http://default.test
s3 =
  max_concurrent_requests = 2

[profile nested]
region = r2
endpoint_url = http://general.test
services = own

[services own]
dynamodb =
  endpoint_url = http://dynamodb.test
s3 =
  endpoint_url = http://s3.test:9000
`), 0o600))
	check := func(query, want string) {
		t.Helper()
		s, err := Policy{Endpoints: []string{"url.test"}}.Open("s3://bucket?" + query)
		require.NoError(t, err)
		b := s.(*bucket)
		require.Equal(t, want, b.client.Load().EndpointURL().String()+" "+b.client.Load().region)
	}
	check("", "http://default.test r1")
	t.Setenv("AWS_PROFILE", "absent")
	check("", "https://s3.amazonaws.com ")
	t.Setenv("AWS_PROFILE", "nested")
	check("", "http://s3.test:9000 r2")
	t.Setenv("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "true")
	check("", "https://s3.amazonaws.com r2")
	check("endpoint=s3.eu-west-1.amazonaws.com", "https://s3.eu-west-1.amazonaws.com eu-west-1")
	t.Setenv("AWS_REGION", "r3")
	t.Setenv("AWS_ENDPOINT_URL", "http://env.test")
	check("", "http://env.test r3")
	check("region=r4&endpoint=url.test", "https://url.test r4")
}

func TestRedact(t *testing.T) {
	for location, want := range map[string]string{
		"s3://b/d=1/me@home/a&b?region=r&endpoint=http://h:1": "s3://b/d=1/me@home/a&b?region=r&endpoint=http://h:1",
		"s3://b/d=1/f?secret-access-key=x/y=&region=r":        "s3://b/d=1/f?secret-access-key=<secret>&region=r",
		"s3://b?Session_Token=x&y;z":                          "s3://b?Session_Token=<secret>&<secret>;<secret>",
		"s3://b?secret%2Daccess-key=x&secret-acess-key=x":     "s3://b?<secret>&<secret>",
		"s3://b/f&access-key=x":                               "s3://b/f&access-key=<secret>",
		"s3://b?region=r,access-key=x":                        "s3://b?<secret>",
		"s3://b?endpoint=http://k:x@h?access-key=x":           "s3://b?endpoint=http://<secret>@h?access-key=<secret>",
		"s3://k:x/y@b/f":                                      "s3://<secret>@b/f",
	} {
		require.Equal(t, want, Redact(location))
	}
}
