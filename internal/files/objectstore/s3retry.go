package objectstore

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/s3utils"

	"github.com/scree-db/scree/internal/clock"
)

// backoff describes how failed requests are retried.
type backoff struct {
	first, longest time.Duration // bounds of the delay, which doubles
	// patience is how long a request is retried. connect replaces it until the endpoint has responded like a working S3
	// service, so that a wrong endpoint is reported quickly.
	patience, connect time.Duration
}

var defaultBackoff = backoff{
	first: 100 * time.Millisecond, longest: 10 * time.Second, patience: 5 * time.Minute, connect: 5 * time.Second,
}

// client is a connection to the service that signs for one region. An empty region is looked up at the first request.
type client struct {
	minio.Core
	region string
}

// do calls request until it succeeds, fails permanently, or has failed for too long. op and name describe it in the error.
func (b *bucket) do(ctx context.Context, op, name string, request func(c *client) error) error {
	if err := errors.Join(s3utils.CheckValidBucketName(b.name), s3utils.CheckValidObjectNamePrefix(b.prefix+name)); err != nil {
		return b.describe(op, name, err)
	}
	var failingSince time.Time
	for delay, moved := b.backoff.first, false; ; delay = min(2*delay, b.backoff.longest) {
		c := b.client.Load()
		err := request(c)
		if err == nil {
			b.answered.Store(true)
			return nil
		}
		answer := minio.ToErrorResponse(err)
		if answer.XMLName.Local != "" && answer.StatusCode != http.StatusInternalServerError {
			b.answered.Store(true)
		}
		if !moved && !b.service.fixedRegion && isWrongRegion(&answer, c.region) {
			if err := b.connect(answer.Region); err != nil {
				return err
			}
			moved = true
			continue
		}
		if failingSince.IsZero() {
			failingSince = time.Now()
		}
		patience := b.backoff.connect
		if b.answered.Load() {
			patience = b.backoff.patience
		}
		if !isTransient(err) || time.Since(failingSince) >= patience {
			return b.wrapError(ctx, op, name, err)
		}
		if err := clock.Sleep(ctx, delay/2+rand.N(delay/2+1)); err != nil {
			return b.wrapError(ctx, op, name, err)
		}
	}
}

// isWrongRegion reports whether answer says that the bucket is not in region.
func isWrongRegion(answer *minio.ErrorResponse, region string) bool {
	return answer.Region != region &&
		(answer.Region != "" || answer.Code == minio.AuthorizationHeaderMalformed || answer.Code == minio.InvalidRegion)
}

var (
	transientStatuses = []int{
		http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusInternalServerError, http.StatusBadGateway,
		http.StatusServiceUnavailable, http.StatusGatewayTimeout, 499, 520, // the last two are from nginx and Cloudflare
	}
	// transientCodes also occur with other statuses. BadDigest means that an upload was corrupted in transit.
	transientCodes = []string{
		"SlowDown", "InternalError", "RequestTimeout", "RequestError", "Throttling", "ThrottlingException", "RequestLimitExceeded",
		"RequestThrottled", "ServiceUnavailable", "BadDigest",
	}
)

// isTransient reports whether repeating a request that failed with err may succeed.
func isTransient(err error) bool {
	if failed, ok := errors.AsType[*identityError](err); ok {
		return failed.isTransient()
	}
	var answer minio.ErrorResponse
	if errors.As(err, &answer) { // the status is 0 if the client has rejected a response
		return slices.Contains(transientStatuses, answer.StatusCode) ||
			answer.StatusCode != 0 && slices.Contains(transientCodes, answer.Code)
	}
	if errors.As(err, new(*tls.CertificateVerificationError)) || errors.Is(err, http.ErrSchemeMismatch) || errors.Is(err, errNotS3) {
		return false
	}
	return errors.As(err, new(*url.Error)) || errors.As(err, new(*net.OpError)) ||
		errors.Is(err, errStalled) || errors.Is(err, io.ErrUnexpectedEOF)
}
