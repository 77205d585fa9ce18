package process

import (
	"crypto/fips140"
	"errors"
)

// checkFIPS refuses a mode in which the first login would end the process: MySQL's protocol needs SHA-1.
func checkFIPS() error {
	if fips140.Enforced() {
		return errors.New("GODEBUG=fips140=only is not supported, as MySQL's protocol uses SHA-1; use fips140=on")
	}
	return nil
}
