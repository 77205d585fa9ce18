// Package compat has what presents a cluster to its clients as MySQL 8.4: the version, spellings, and the comparison of names. It
// also has the Settings with which a cluster is created.
package compat

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

const (
	// Number is the version of MySQL that a gateway reports.
	Number = "8.4.0"
	// CommentVersion is Number in the notation of versioned comments. Later ones are not executed.
	CommentVersion = 80400
)

// Version returns the version text of a release of Scree, such as "8.4.0-Scree-v0.9.0". number, unless it is empty, replaces
// Number. Imports and replicas recognize Scree by the suffix, so every version has it.
func Version(number, release string) string { return cmp.Or(number, Number) + "-Scree-" + release }

// CheckVersion returns an error unless number can be the argument of Version. Clients take a server before version 5 for one
// with another protocol, and have two digits for each part.
func CheckVersion(number string) error {
	parts := strings.Split(number, ".")
	valid := len(parts) == 3
	for i, part := range parts {
		n, err := strconv.Atoi(part)
		valid = valid && err == nil && part == strconv.Itoa(n) && n >= 0 && n < 100 && (i > 0 || n >= 5)
	}
	if !valid && number != "" {
		return fmt.Errorf("invalid server-version %q: want three numbers from 5.0.0 to 99.99.99, such as 8.0.36", number)
	}
	return nil
}
