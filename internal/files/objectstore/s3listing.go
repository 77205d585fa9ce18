package objectstore

import (
	"bytes"
	"encoding/xml"
	"errors"
	"io"
	"net/http"
	"strings"
)

// listingCheck is an http.RoundTripper that lets only a listing be the successful response to a request for one. S3 may send an
// error with the status 200, and the client decodes any document as a page, which is then empty and the last.
type listingCheck struct{ next http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (c listingCheck) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := c.next.RoundTrip(r)
	if err != nil || response.StatusCode != http.StatusOK || !r.URL.Query().Has("list-type") {
		return response, err
	}
	var head bytes.Buffer
	root, err := rootElement(io.TeeReader(response.Body, &head))
	switch {
	case err != nil:
		_ = response.Body.Close() // already broken
		return nil, err
	case root == "Error": // its code decides whether the request is repeated
		response.StatusCode = http.StatusBadRequest
	case !strings.HasPrefix(root, "List"): // ListBucketResult, which some services name otherwise
		_ = response.Body.Close() // only read
		return nil, errNotS3
	}
	response.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(&head, response.Body), response.Body}
	return response, nil
}

// rootElement returns the name of a document's first element, or "" if it is no XML. An error is that of the connection.
func rootElement(r io.Reader) (string, error) {
	const headMax = 1 << 20 // S3 sends white space while it works
	for d := xml.NewDecoder(io.LimitReader(r, headMax)); ; {
		token, err := d.RawToken()
		if start, ok := token.(xml.StartElement); ok {
			return start.Name.Local, nil
		} else if errors.Is(err, io.EOF) || errors.As(err, new(*xml.SyntaxError)) {
			return "", nil
		} else if err != nil {
			return "", err
		}
	}
}
