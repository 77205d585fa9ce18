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

// parameters are those of a URL. Each is taken once; what is left is unknown.
type parameters map[string]string

func readParameters(values url.Values) (parameters, error) {
	p := make(parameters)
	for name, all := range values {
		name = strings.ReplaceAll(name, "_", "-") // TiDB takes both
		if _, twice := p[name]; twice || len(all) != 1 {
			return nil, fmt.Errorf("parameter %s of the storage is there twice", name)
		}
		p[name] = all[0]
	}
	return p, nil
}

func (p parameters) take(name string) string {
	v := p[name]
	delete(p, name)
	return v
}

// openS3 finds the settings of a bucket.
func openS3(place string, values url.Values) (*bucket, error) {
	name, prefix, _ := strings.Cut(place, "/")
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
	host, o, err := readService(p)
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

// awsHost is the service that is meant where no other is named.
const awsHost = "s3.amazonaws.com"

// readService finds out which server to ask, and how.
func readService(p parameters) (host string, o *minio.Options, err error) {
	o = &minio.Options{Region: cmp.Or(p.take("region"), os.Getenv("AWS_REGION"), os.Getenv("AWS_DEFAULT_REGION"))}
	endpoint := cmp.Or(p.take("endpoint"), os.Getenv("AWS_ENDPOINT_URL_S3"), os.Getenv("AWS_ENDPOINT_URL"), "https://"+awsHost)
	if !IsURL(endpoint) {
		endpoint = "https://" + endpoint
	}
	u, err := url.Parse(endpoint)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" || strings.Trim(u.Path, "/") != "" {
		return "", nil, fmt.Errorf("endpoint %q: want a URL as https://s3.example.com", endpoint)
	}
	o.Secure = u.Scheme == "https"
	if u.Host != awsHost {
		o.BucketLookup = minio.BucketLookupPath
	}
	if style := p.take("force-path-style"); style != "" {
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

// findCredentials takes those of the URL, or looks for the usual ones of this machine at the first request.
func findCredentials(p parameters) (*credentials.Credentials, error) {
	key, secret, token := p.take("access-key"), p.take("secret-access-key"), p.take("session-token")
	switch {
	case key != "" && secret != "":
		return credentials.NewStaticV4(key, secret, token), nil
	case key != "" || secret != "" || token != "":
		return nil, errors.New("credentials of an s3:// URL need both access-key and secret-access-key")
	}
	return credentials.NewChainCredentials([]credentials.Provider{new(credentials.EnvAWS), new(credentials.FileAWSCredentials)}), nil
}

// readPutOptions says how objects are written.
func readPutOptions(p parameters) (minio.PutObjectOptions, error) {
	o := minio.PutObjectOptions{PartSize: partBytes, StorageClass: p.take("storage-class"), ContentType: "application/octet-stream"}
	kind, key := p.take("sse"), p.take("sse-kms-key-id")
	if !slices.Contains([]string{"", "AES256", "aws:kms"}, kind) || key != "" && kind != "aws:kms" {
		return o, fmt.Errorf("sse %q: want AES256, or aws:kms, which alone takes sse-kms-key-id", kind)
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
