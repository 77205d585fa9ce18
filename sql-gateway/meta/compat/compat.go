// Package compat defines the compatibility modes: which MySQL server a cluster presents to its clients.
//
// Table lists what a mode changes. Code asks for a row by its name, as in mode.Has(LocksRanges), and never compares modes.
//
// A mode changes no stored value and no collation of an existing column, so a cluster can switch modes at any time. The expressions
// of tables and the statements of the binary log are those of None in every mode. Stores do not know the mode.
//
// The catalog stores the cluster's Settings, and each gateway derives default values of system variables from them. One of these,
// Variable, carries the mode into sessions. A session keeps the mode that it has started with, because its client has drawn
// conclusions from the version in the handshake.
package compat

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// Mode is a compatibility mode.
type Mode uint8

// The modes.
const (
	// MySQL is the behaviour of MySQL 8.4.
	MySQL Mode = iota
	// None is the behaviour of releases before 0.6.0: version 8.0.11 with TiDB's defaults.
	None
)

// Variable is the system variable that has the name of the mode.
const Variable = "scree_compatibility"

// String returns the name of the mode.
func (m Mode) String() string {
	if m == MySQL {
		return "mysql"
	}
	return "none"
}

// Parse returns the mode with a name.
func Parse(name string) (Mode, error) {
	for _, m := range []Mode{None, MySQL} {
		if name == m.String() {
			return m, nil
		}
	}
	return None, fmt.Errorf("unknown compatibility %q: want none or mysql", name)
}

// Of returns the mode for a value of Variable. The value is empty outside a session.
func Of(value string) Mode {
	if value == MySQL.String() {
		return MySQL
	}
	return None
}

// The versions of MySQL that the modes report. mysqlCommentVersion is mysqlVersion in the notation of versioned comments.
const (
	noneVersion         = "8.0.11"
	mysqlVersion        = "8.4.0"
	mysqlCommentVersion = 80400
)

func (m Mode) number() string {
	if m.Has(ReportsVersion84) {
		return mysqlVersion
	}
	return noneVersion
}

// Version returns the version text of a release of Scree, such as "8.4.0-Scree-v0.6.0". number, unless it is empty, replaces the
// mode's version of MySQL. Imports and replicas recognize Scree by the suffix, so every version has it.
func (m Mode) Version(number, release string) string {
	return cmp.Or(number, m.number()) + "-Scree-" + release
}

// CheckVersion returns an error unless number can be the argument of Mode.Version. Clients take a server before version 5 for one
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

// CommentVersion returns the latest version whose versioned comments are executed. Unless limited, that is the parser's.
func (m Mode) CommentVersion() (version int, limited bool) {
	return mysqlCommentVersion, m.Has(LimitsComments)
}

// The IDs of utf8mb4_bin and DefaultCollation.
const binaryCollationID, mysqlCollationID = 46, 255

// GreetingCollation returns the ID of the collation that the handshake announces. Some clients adopt it for their connection.
func (m Mode) GreetingCollation() uint8 {
	if m.Has(IgnoresCase) {
		return mysqlCollationID
	}
	return binaryCollationID
}
