package objectstore

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/encrypt"
	"github.com/minio/minio-go/v7/pkg/s3utils"
)

// parameters holds the query parameters of a URL. pop removes each known one, so any that remain are unknown.
type parameters map[string]string

func readParameters(values url.Values) (parameters, error) {
	p := make(parameters)
	for name, all := range values {
		name = strings.ReplaceAll(name, "_", "-") // TiDB accepts both spellings
		if _, twice := p[name]; twice || len(all) != 1 {
			return nil, fmt.Errorf("duplicate storage parameter %s", name)
		}
		p[name] = all[0]
	}
	return p, nil
}

func (p parameters) pop(name string) string {
	v := p[name]
	delete(p, name)
	return v
}

// openS3 returns the bucket for BUCKET/PREFIX and the parameters of its URL. policy may be nil.
func openS3(location string, values url.Values, policy *Policy) (*bucket, error) {
	name, prefix, _ := strings.Cut(location, "/")
	if name == "" {
		return nil, errors.New("s3:// without a bucket: want s3://BUCKET/PREFIX")
	}
	p, err := readParameters(values)
	if err != nil {
		return nil, err
	}
	b := &bucket{name: name, parameters: maps.Clone(p), backoff: defaultBackoff}
	if prefix = strings.Trim(prefix, "/"); prefix != "" {
		b.prefix = prefix + "/"
	}
	hasKeys := p["access-key"] != ""
	if b.creds, err = findCredentials(p); err != nil {
		return nil, err
	}
	if b.put, err = readPutOptions(p); err != nil {
		return nil, err
	}
	if b.service, err = readService(p); err != nil {
		return nil, err
	}
	for unknown := range p {
		return nil, fmt.Errorf("unknown parameter %q of an s3:// URL", unknown)
	}
	if policy != nil {
		if b.creds, err = policy.authorize(b.service, b.creds, hasKeys); err != nil {
			return nil, err
		}
	}
	if b.transport, err = newTransport(); err != nil {
		return nil, err
	}
	return b, b.connect(b.service.region)
}

// connect sets the client for a region. It sends no request.
func (b *bucket) connect(region string) error {
	o := &minio.Options{
		Creds: b.creds, Secure: b.service.scheme == "https", Transport: listingCheck{b.transport}, Region: region,
		BucketLookup: minio.BucketLookupAuto, MaxRetries: 1, // bucket.do retries
	}
	switch {
	case b.service.bucketInHost:
		o.BucketLookup = minio.BucketLookupDNS
	case b.service.bucketInPath:
		o.BucketLookup = minio.BucketLookupPath
	}
	c, err := minio.New(b.service.host, o)
	if err != nil {
		return fmt.Errorf("endpoint of %s: %w", b, err)
	}
	b.client.Store(&client{minio.Core{Client: c}, region})
	return nil
}

// service describes where requests go.
type service struct {
	endpoint
	// If neither is set, the client chooses by the name of the bucket. That is the default for AWS.
	bucketInHost, bucketInPath bool
	region                     string
	// fixedRegion is false if the service may correct the region. A profile has one region, but is used for buckets anywhere.
	fixedRegion bool
}

func readService(p parameters) (s *service, err error) {
	s = &service{region: cmp.Or(p.pop("region"), os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))}
	if text := p.pop("endpoint"); text != "" {
		s.endpoint, err = parseEndpoint(text)
	} else {
		s.endpoint, err = defaultEndpoint()
	}
	if err != nil {
		return nil, err
	}
	s.bucketInPath = s.endpoint != awsEndpoint
	if style := p.pop("force-path-style"); style != "" {
		if s.bucketInPath, err = strconv.ParseBool(style); err != nil {
			return nil, fmt.Errorf("force-path-style %q: want true or false", style)
		}
		s.bucketInHost = !s.bucketInPath
	}
	s.region = cmp.Or(s.region, s3utils.GetRegionFromURL(url.URL{Host: s.host}))
	if s.fixedRegion = s.region != ""; s.fixedRegion {
		return s, nil
	}
	shared, err := readProfile()
	s.region = shared.region
	return s, err
}

// findCredentials returns the credentials of the URL. If it has none, they are looked up in the environment and the shared
// credentials file at the first request. A web identity applies if those have no keys either.
func findCredentials(p parameters) (*credentials.Credentials, error) {
	key, secret, token := p.pop("access-key"), p.pop("secret-access-key"), p.pop("session-token")
	switch {
	case key != "" && secret != "":
		return credentials.NewStaticV4(key, secret, token), nil
	case key != "" || secret != "" || token != "":
		return nil, errors.New("credentials of an s3:// URL need both access-key and secret-access-key")
	}
	keys := credentials.NewChainCredentials([]credentials.Provider{new(credentials.EnvAWS), new(credentials.FileAWSCredentials)})
	identity, err := identityCredentials()
	if (identity != nil || err != nil) && isAnonymous(keys) {
		return identity, err
	}
	return keys, nil
}

// isAnonymous reports whether creds is known to have no keys.
func isAnonymous(creds *credentials.Credentials) bool {
	v, err := creds.GetWithContext(nil)
	return err == nil && v.SignerType.IsAnonymous()
}

// readPutOptions returns the options for writing objects.
func readPutOptions(p parameters) (minio.PutObjectOptions, error) {
	o := minio.PutObjectOptions{StorageClass: p.pop("storage-class"), ContentType: "application/octet-stream"}
	kind, key := p.pop("sse"), p.pop("sse-kms-key-id")
	if !slices.Contains([]string{"", "AES256", "aws:kms"}, kind) || key != "" && kind != "aws:kms" {
		return o, fmt.Errorf("sse %q: want AES256 or aws:kms; sse-kms-key-id requires aws:kms", kind)
	}
	var err error
	switch kind {
	case "AES256":
		o.ServerSideEncryption = encrypt.NewSSE()
	case "aws:kms":
		o.ServerSideEncryption, err = encrypt.NewSSEKMS(key, nil)
	}
	return o, err
}
