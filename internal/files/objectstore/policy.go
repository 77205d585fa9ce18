package objectstore

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// Policy restricts the S3 endpoints of URLs that come from the users of a server rather than from its operator. The zero value
// allows only the default endpoint of the process: that of the environment, of the shared files, or else AWS.
type Policy struct {
	// Endpoints lists further endpoints, which get the credentials of the process too. https://*.HOST allows requests with the
	// bucket in the host name.
	Endpoints []string
	// AllowUnlisted admits all other endpoints for requests without the credentials of the process. Users can then make it contact
	// any address.
	AllowUnlisted bool
}

// ErrEndpoint means that a Policy refuses the endpoint of a URL.
var ErrEndpoint = errors.New("endpoint is not allowed")

// Check returns an error if an endpoint of p is invalid.
func (p Policy) Check() error {
	var errs []error
	for _, text := range p.Endpoints {
		_, err := parseEndpoint(text)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// Open is like the package's Open, but returns ErrEndpoint for a URL that p refuses. It does not restrict directories.
func (p Policy) Open(location string) (Store, error) { return open(location, &p) }

// authorize returns the credentials to use for s, or ErrEndpoint.
func (p Policy) authorize(s *service, creds *credentials.Credentials, fromURL bool) (*credentials.Credentials, error) {
	if p.AllowUnlisted && fromURL {
		return creds, nil
	}
	fallback, err := defaultEndpoint()
	if err != nil {
		return nil, err
	}
	target := s.endpoint
	if s.bucketInHost && !target.isAWS() {
		target.host = "*." + target.host
	}
	if target.matches(fallback) || slices.ContainsFunc(p.Endpoints, func(text string) bool {
		allowed, err := parseEndpoint(text)
		return err == nil && target.matches(allowed)
	}) {
		return creds, nil
	}
	if !p.AllowUnlisted {
		return nil, fmt.Errorf("%w: %s", ErrEndpoint, target)
	}
	if !isAnonymous(creds) {
		return nil, fmt.Errorf("%w without access-key and secret-access-key in the URL: %s", ErrEndpoint, target)
	}
	// Stay anonymous even if the process gets credentials later.
	return credentials.NewStatic("", "", "", credentials.SignatureAnonymous), nil
}

// endpoint is the address of an S3 service. host is in lower case, and has a port unless that is the scheme's default.
type endpoint struct{ scheme, host string }

// awsEndpoint is the endpoint of last resort.
var awsEndpoint = endpoint{"https", "s3.amazonaws.com"}

// awsRegionHost matches the hosts to which requests for awsEndpoint go, depending on the region.
var awsRegionHost = regexp.MustCompile(`^s3[.-](dualstack\.)?[a-z]{2}(-[a-z]+)+-[0-9]+\.amazonaws\.com$`)

func parseEndpoint(text string) (endpoint, error) {
	if !IsURL(text) {
		text = "https://" + text
	}
	u, err := url.Parse(text)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || strings.Trim(u.Path, "/") != "" {
		return endpoint{}, fmt.Errorf("endpoint %q: want a URL such as https://s3.example.com", Redact(text))
	}
	port := ":443"
	if u.Scheme == "http" {
		port = ":80"
	}
	return endpoint{u.Scheme, strings.TrimSuffix(strings.ToLower(u.Host), port)}, nil
}

// String returns the URL of e.
func (e endpoint) String() string { return e.scheme + "://" + e.host }

func (e endpoint) isAWS() bool {
	return e == awsEndpoint || e.scheme == "https" && awsRegionHost.MatchString(e.host)
}

// matches reports whether e is allowed, or one of the regional endpoints that allowed stands for.
func (e endpoint) matches(allowed endpoint) bool {
	return e == allowed || allowed == awsEndpoint && e.isAWS()
}
