package schema

import (
	"strings"

	parsercharset "github.com/pingcap/tidb/pkg/parser/charset"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/value"
)

// The parser refuses names of character sets and collations that it does not know: it gets to know those of package value.
func init() {
	for _, set := range charset.All() {
		co, err := value.DefaultCollation(set.Name)
		if err != nil {
			panic("catalog: " + err.Error())
		}
		known := parsercharset.CharacterSetInfos[set.Name]
		if known == nil {
			known = &parsercharset.Charset{Name: set.Name, Collations: make(map[string]*parsercharset.Collation)}
			parsercharset.AddCharset(known)
		}
		known.DefaultCollation, known.Desc, known.Maxlen = co.Name, set.Description, set.MaxLen
	}
	for _, co := range value.Collations() {
		for _, name := range []string{strings.Replace(co.Name, "utf8_", "utf8mb3_", 1), co.Name} {
			parsercharset.AddCollation(&parsercharset.Collation{
				ID: int(co.ID), CharsetName: co.Charset, Name: name, IsDefault: co.IsDefault, Sortlen: 1, PadAttribute: co.Padding,
			})
		}
	}
}

// CollationID finds a collation by name, as the negative id that field types carry.
func CollationID(name string) (int32, error) {
	co, err := value.CollationByName(name)
	if err != nil {
		return 0, NewError(mysql.ErrUnknownCollation, name)
	}
	return co.FieldTypeID(), nil
}

// ResolveCharset completes a character set and a collation, either of which may be empty, from each other and the defaults.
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

// Variables that say which collation a character set gets where none is named. The second one is the cluster's, from its beginning.
const (
	UTF8MB4Collation  = "default_collation_for_utf8mb4"
	defaultCollations = "scree_default_collations"
	LikeMySQL         = "mysql"
)

// MySQLCollations are the variables of a cluster that gives the character sets MySQL's collations.
func MySQLCollations() map[string]string {
	const collation = "utf8mb4_0900_ai_ci"
	return map[string]string{
		defaultCollations: LikeMySQL, UTF8MB4Collation: collation,
		"collation_server": collation, "collation_database": collation, "collation_connection": collation,
	}
}

// DefaultCollation is the collation of a character set where none is named. get reads variables.
func DefaultCollation(charset string, get func(string) string) (*value.Collation, error) {
	find := value.DefaultCollation
	if get(defaultCollations) == LikeMySQL {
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
