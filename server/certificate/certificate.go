// Package certificate keeps the former import path of kvclient.TLSFiles.
//
// Deprecated: use TLSFiles of github.com/scree-db/scree/storage/kvclient.
package certificate

import "github.com/scree-db/scree/internal/net/certificate"

// Files holds the paths of a CA certificate, a certificate and its key.
//
// Deprecated: use kvclient.TLSFiles.
type Files = certificate.Files
