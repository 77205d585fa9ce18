package main

import (
	"errors"
	"io/fs"
	"path/filepath"
	"syscall"

	"github.com/scree-db/scree/internal/net/certificate"
)

// findSecret returns the cluster's secret from the environment, or else from a data directory with a default name. origin says
// where it is. Without one, it returns nil.
func findSecret() (secret *certificate.Secret, origin string, err error) {
	if secret, err = certificate.SecretOfEnvironment(); secret != nil || err != nil {
		return secret, certificate.SecretVariable, err
	}
	for _, parent := range []string{".", "/var/lib/scree"} { // the second is the directory of the Debian service
		for _, name := range []string{".", "scree-data", "scree-node", "scree-pd", "scree-store", "scree-gateway"} {
			dir := filepath.Join(parent, name)
			secret, err := certificate.ReadSecret(dir)
			if secret != nil || err != nil && !errors.Is(err, fs.ErrPermission) && !errors.Is(err, syscall.ENOTDIR) {
				return secret, filepath.Join(dir, certificate.SecretFile), err
			}
		}
	}
	return nil, "", nil
}
