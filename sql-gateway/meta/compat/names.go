package compat

import (
	"encoding/binary"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/value"
)

// nameCollator is utf8mb3_general_ci. Its weight of a character is the code of the capital letter without accents.
var nameCollator = sync.OnceValue(func() value.Collator {
	const utf8GeneralCI = -33
	c, err := value.CollatorByID(utf8GeneralCI)
	if err != nil {
		panic(err)
	}
	return c
})

// FoldName returns the form in which the names of variables and prepared statements are compared. It has lower case and no accents.
func FoldName(name string) string {
	return strings.Map(func(r rune) rune {
		if r >= utf8.RuneSelf && r < utf8.RuneError {
			r = rune(binary.BigEndian.Uint16(nameCollator().AppendKey(nil, utf8.AppendRune(nil, r))))
		}
		return unicode.ToLower(r)
	}, name)
}
