package objectstore

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

// webIdentity is the configuration with which a process exchanges a token, such as that of a Kubernetes service account, for
// temporary keys. It comes from the environment alone, never from a URL.
type webIdentity struct {
	tokenFile, role, session string
	endpoint, region         string // of STS; without an endpoint, it is that of AWS
}

// identities has the credentials of each webIdentity. All buckets share them, so that they are requested only when they expire.
var identities sync.Map

// identityTimeout bounds a request to STS.
const identityTimeout = 20 * time.Second

// identityCredentials returns the credentials of the process's web identity, or nil if it has none. It sends no request.
func identityCredentials() (*credentials.Credentials, error) {
	id := webIdentity{
		tokenFile: os.Getenv("AWS_WEB_IDENTITY_TOKEN_FILE"), role: os.Getenv("AWS_ROLE_ARN"), session: os.Getenv("AWS_ROLE_SESSION_NAME"),
		endpoint: cmp.Or(os.Getenv("AWS_ENDPOINT_URL_STS"), os.Getenv("AWS_ENDPOINT_URL")),
		region:   cmp.Or(os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION")),
	}
	if id.tokenFile == "" {
		return nil, nil
	}
	if known, ok := identities.Load(id); ok {
		return known.(*credentials.Credentials), nil
	}
	provider := &credentials.IAM{Region: id.region}
	provider.EKSIdentity.TokenFile = id.tokenFile // with a token file, the provider never asks a metadata service
	if id.endpoint != "" {
		sts, err := parseEndpoint(id.endpoint)
		if err != nil {
			return nil, err
		}
		provider.Endpoint = sts.String()
	}
	transport, err := newTransport()
	if err != nil {
		return nil, err
	}
	provider.Client = &http.Client{
		Transport: transport, Timeout: identityTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	known, _ := identities.LoadOrStore(id, credentials.New(&identityProvider{Provider: provider, now: time.Now}))
	return known.(*credentials.Credentials), nil
}

// identityProvider keeps the last keys while they are valid and cannot be renewed. It marks the errors of a provider, which would
// otherwise be taken for those of S3. credentials.Credentials serializes the calls.
type identityProvider struct {
	credentials.Provider
	now func() time.Time

	last    credentials.Value
	retryAt time.Time // after a failed renewal; before last expires
}

// IsExpired implements credentials.Provider.
func (p *identityProvider) IsExpired() bool {
	return !p.now().Before(p.retryAt) && p.Provider.IsExpired()
}

// RetrieveWithCredContext implements credentials.Provider.
func (p *identityProvider) RetrieveWithCredContext(cc *credentials.CredContext) (credentials.Value, error) {
	const least, pause = 2 * time.Second, 30 * time.Second // the life that a request needs, and the longest time between renewals
	v, err := p.Provider.RetrieveWithCredContext(cc)
	if err == nil && v.AccessKeyID == "" {
		err = errNotS3
	}
	switch now := p.now(); {
	case err == nil:
		p.last, p.retryAt = v, time.Time{}
	case p.last.Expiration.Sub(now) > least:
		p.retryAt = now.Add(min(p.last.Expiration.Sub(now)/2, pause))
	default:
		return credentials.Value{}, &identityError{err}
	}
	return p.last, nil
}

// identityError is a failure to get the keys of a web identity. It does not unwrap: a missing token is no missing object.
type identityError struct{ cause error }

// Error implements error. It repeats nothing of a response but its code, because that may quote the token.
func (e *identityError) Error() string {
	var cause any = "the response is not that of STS"
	if refusal, ok := errors.AsType[credentials.ErrorResponse](e.cause); ok && errorCode.MatchString(refusal.STSError.Code) {
		cause = refusal.STSError.Code
	} else if missing, ok := errors.AsType[*fs.PathError](e.cause); ok {
		cause = missing
	} else if network := withoutResponse(e.cause); !errors.Is(network, errNotS3) {
		cause = network
	}
	return fmt.Sprintf("get credentials for the web identity: %v", cause)
}

// isTransient reports whether another attempt may succeed. That includes a response that is no refusal, as from a proxy.
func (e *identityError) isTransient() bool {
	if refusal, ok := errors.AsType[credentials.ErrorResponse](e.cause); ok {
		code := refusal.STSError.Code
		return slices.Contains(transientCodes, code) || slices.Contains([]string{"IDPCommunicationError", ""}, code)
	}
	return !errors.As(e.cause, new(*fs.PathError))
}
