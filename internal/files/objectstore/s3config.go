package objectstore

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/encrypt"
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

// openS3 returns the bucket for BUCKET/PREFIX and the parameters of its URL.
func openS3(location string, values url.Values) (*bucket, error) {
	name, prefix, _ := strings.Cut(location, "/")
	if name == "" {
		return nil, errors.New("s3:// without a bucket: want s3://BUCKET/PREFIX")
	}
	p, err := readParameters(values)
	if err != nil {
		return nil, err
	}
	b := &bucket{name: name}
	if prefix = strings.Trim(prefix, "/"); prefix != "" {
		b.prefix = prefix + "/"
	}
	if b.creds, err = findCredentials(p); err != nil {
		return nil, err
	}
	if b.put, err = readPutOptions(p); err != nil {
		return nil, err
	}
	host, o, err := readEndpoint(p)
	if err != nil {
		return nil, err
	}
	for unknown := range p {
		return nil, fmt.Errorf("unknown parameter %q of an s3:// URL", unknown)
	}
	o.Creds = b.creds
	client, err := minio.New(host, o)
	if err != nil {
		return nil, fmt.Errorf("endpoint of %s: %w", b, err)
	}
	b.core.Client = client
	return b, nil
}

// awsHost is the default endpoint.
const awsHost = "s3.amazonaws.com"

// readEndpoint returns the host of the service and the client options for it.
func readEndpoint(p parameters) (host string, o *minio.Options, err error) {
	o = &minio.Options{Region: cmp.Or(p.pop("region"), os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))}
	endpoint := cmp.Or(p.pop("endpoint"), os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), "https://"+awsHost)
	if !IsURL(endpoint) {
		endpoint = "https://" + endpoint
	}
	u, err := url.Parse(endpoint)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || strings.Trim(u.Path, "/") != "" {
		return "", nil, fmt.Errorf("endpoint %q: want a URL such as https://s3.example.com", endpoint)
	}
	o.Secure = u.Scheme == "https"
	if u.Host != awsHost {
		o.BucketLookup = minio.BucketLookupPath
	}
	if style := p.pop("force-path-style"); style != "" {
		byPath, err := strconv.ParseBool(style)
		if err != nil {
			return "", nil, fmt.Errorf("force-path-style %q: want true or false", style)
		}
		if o.BucketLookup = minio.BucketLookupDNS; byPath {
			o.BucketLookup = minio.BucketLookupPath
		}
	}
	return u.Host, o, nil
}

// findCredentials returns the credentials of the URL. If it has none, they are looked up in the environment and the shared
// credentials file at the first request.
func findCredentials(p parameters) (*credentials.Credentials, error) {
	key, secret, token := p.pop("access-key"), p.pop("secret-access-key"), p.pop("session-token")
	switch {
	case key != "" && secret != "":
		return credentials.NewStaticV4(key, secret, token), nil
	case key != "" || secret != "" || token != "":
		return nil, errors.New("credentials of an s3:// URL need both access-key and secret-access-key")
	}
	return credentials.NewChainCredentials([]credentials.Provider{new(credentials.EnvAWS), new(credentials.FileAWSCredentials)}), nil
}

// readPutOptions returns the options for writing objects.
func readPutOptions(p parameters) (minio.PutObjectOptions, error) {
	o := minio.PutObjectOptions{PartSize: partBytes, StorageClass: p.pop("storage-class"), ContentType: "application/octet-stream"}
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
