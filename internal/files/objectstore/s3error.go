package objectstore

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"regexp"

	"github.com/minio/minio-go/v7"
)

// An endpoint can be any server that the process reaches, so errors must not repeat what it has sent. They consist of S3's error
// code, the HTTP status, and what the operating system or the TLS library reports.

// serviceError is an error response of the service.
type serviceError struct {
	code   string // empty if the response is not an S3 error document
	status int
}

// errorCode matches S3's error codes.
var errorCode = regexp.MustCompile(`^[A-Z][A-Za-z0-9.]{2,63}$`)

// Error implements error.
func (e *serviceError) Error() string {
	if e.code == "" {
		return fmt.Sprintf("HTTP %d %s", e.status, http.StatusText(e.status))
	}
	return fmt.Sprintf("%s (HTTP %d)", e.code, e.status)
}

// Is maps the response to fs.ErrNotExist and fs.ErrPermission.
func (e *serviceError) Is(target error) bool {
	switch target {
	case fs.ErrNotExist:
		return e.code == minio.NoSuchKey
	case fs.ErrPermission:
		return e.code == minio.AccessDenied || e.code == "" && e.status == http.StatusForbidden
	}
	return false
}

var (
	errNotS3  = errors.New("the response is not that of an S3 service")
	errBroken = errors.New("the connection broke, or the endpoint does not speak HTTP")
)

// withoutResponse returns the cause of a failed request without any text from the response.
func withoutResponse(err error) error {
	var (
		answer  minio.ErrorResponse
		network *net.OpError
		cert    *tls.CertificateVerificationError
		noKeys  *identityError
	)
	switch {
	case errors.As(err, &noKeys):
		return noKeys
	case errors.As(err, &answer) && answer.StatusCode != 0:
		e := &serviceError{status: answer.StatusCode}
		// The client makes up codes for responses that are no error document. Only that for a missing object is of use.
		if (answer.XMLName.Local != "" || answer.Code == minio.NoSuchKey) && errorCode.MatchString(answer.Code) {
			e.code = answer.Code
		}
		return e
	case errors.As(err, &network):
		return network
	case errors.As(err, &cert):
		return cert
	case errors.Is(err, errNotS3):
		return errNotS3
	case errors.Is(err, errStalled):
		return errStalled
	case errors.Is(err, http.ErrSchemeMismatch):
		return http.ErrSchemeMismatch
	case errors.As(err, new(*url.Error)), errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return errBroken
	}
	return errNotS3
}

// wrapError returns the error to report for a failed request.
func (b *bucket) wrapError(ctx context.Context, op, name string, err error) error {
	if cause := context.Cause(ctx); cause != nil {
		if !errors.Is(cause, ctx.Err()) {
			cause = fmt.Errorf("%w: %w", ctx.Err(), cause)
		}
		return b.describe(op, name, cause)
	}
	err = withoutResponse(err)
	if errors.Is(err, fs.ErrPermission) && isAnonymous(b.creds) {
		err = fmt.Errorf("%w (no credentials were found: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY)", err)
	}
	return b.describe(op, name, err)
}

// describe adds the operation and the object to err.
func (b *bucket) describe(op, name string, err error) error {
	return fmt.Errorf("%s %s: %w", op, Redact(b.String()+name), err)
}

// isAccessDenied reports whether err is S3's AccessDenied, as opposed to a refusal by any other web server.
func isAccessDenied(err error) bool {
	var e *serviceError
	return errors.As(err, &e) && e.code == minio.AccessDenied
}
