package value

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// The words are listed in the sort order of MySQL 9.7. Words that compare equal are joined by "=".
func TestContextSensitiveCollationOrder(t *testing.T) {
	for name, words := range map[string]string{
		"latin2_czech_cs": "a aa ab a-b b cukr čaj hora chata Chata CHATA Ja já jak rád ruka řád řeka x10 x2",
		"cp1250_czech_cs": "a-b aa ab cukr čaj dum dům hora CHATA Chata chata Ja já jak rád ruka řád řeka x10 x2",
		"tis620_thai_ci":  "Ab=aB=ab กก้า กา ก้าวหน้า ก้าว ก่า เก่า เก้า แกง ขา เขา ทหาร ไทย นา น้ำ",
	} {
		c, before := collator(t, name), ""
		for _, group := range strings.Fields(words) {
			equal := strings.Split(group, "=")
			for _, word := range equal {
				assert.Negative(t, c.Compare([]byte(before), []byte(word)), "%s: %s %s", name, before, word)
				assert.Zero(t, c.Compare([]byte(equal[0]), []byte(word+"  ")), "%s: %s", name, word)
			}
			before = equal[0]
		}
	}
}
