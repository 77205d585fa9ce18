package schema

import (
	"cmp"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
)

// CollationID returns the ID of the named collation, negated as in field types.
func CollationID(name string) (int32, error) {
	co, err := value.CollationByName(name)
	if err != nil {
		return 0, NewError(mysql.ErrUnknownCollation, name)
	}
	return co.FieldTypeID(), nil
}

// ResolveCharset returns a matching character set and collation. If only one of cs and collate is empty, it is derived from the
// other. If both are empty, the defaults apply.
func ResolveCharset(cs, collate, defCharset, defCollate string) (string, string, error) {
	switch {
	case cs == "" && collate == "":
		return defCharset, defCollate, nil
	case collate == "":
		co, err := value.DefaultCollation(cs)
		if err != nil {
			return "", "", NewError(mysql.ErrUnknownCharacterSet, cs)
		}
		return co.Charset, co.Name, nil
	}
	co, err := value.CollationByName(collate)
	if err != nil {
		return "", "", NewError(mysql.ErrUnknownCollation, collate)
	}
	if cs != "" && value.CharsetName(cs) != co.Charset {
		return "", "", NewError(mysql.ErrCollationCharsetMismatch, collate, cs)
	}
	return co.Charset, co.Name, nil
}

// UTF8MB4Collation and DefaultCollations name the system variables that select the default collation of a character set.
const (
	UTF8MB4Collation  = "default_collation_for_utf8mb4"
	DefaultCollations = "scree_default_collations"
)

// CollationDefaults are values of DefaultCollations and UTF8MB4Collation. A view or a stored program records those of its creation,
// because they decide the collation of CONVERT(... USING), of introducers and of functions such as USER(). Both fields are set, or
// neither.
type CollationDefaults struct {
	Sets    string `json:"sets"`
	UTF8MB4 string `json:"utf8mb4"`
}

// CollationDefaultsOf reads the defaults with get, which reads system variables.
func CollationDefaultsOf(get func(string) string) CollationDefaults {
	return CollationDefaults{get(DefaultCollations), get(UTF8MB4Collation)}
}

// Or returns d, or other if d is zero.
func (d CollationDefaults) Or(other CollationDefaults) CollationDefaults { return cmp.Or(d, other) }

// Get returns the value of one of the two variables, and "" for others.
func (d CollationDefaults) Get(name string) string {
	switch name {
	case DefaultCollations:
		return d.Sets
	case UTF8MB4Collation:
		return d.UTF8MB4
	}
	return ""
}

// DefaultCollation returns the default collation of a character set. get reads system variables.
func DefaultCollation(charset string, get func(string) string) (*value.Collation, error) {
	find := value.DefaultCollation
	if get(DefaultCollations) == compat.MySQLCollations {
		find = value.MySQLDefaultCollation
	}
	co, err := find(charset)
	if err != nil {
		return nil, NewError(mysql.ErrUnknownCharacterSet, charset)
	}
	if name := get(UTF8MB4Collation); co.Charset == DefaultCharset && name != "" {
		return value.CollationByName(name)
	}
	return co, nil
}
