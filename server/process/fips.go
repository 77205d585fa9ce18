package process

import (
	"crypto/fips140"
	"errors"
)

// checkFIPS rejects FIPS-only mode. The MySQL protocol needs SHA-1, so the first login would crash the process.
func checkFIPS() error {
	if fips140.Enforced() {
		return errors.New("GODEBUG=fips140=only is not supported, as MySQL's protocol uses SHA-1; use fips140=on")
	}
	return nil
}
