package value

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

// utf8mb4_0900_ai_ci has MySQL's weights for every character, and for every contraction of the superseded rules. The digests cover
// HEX(WEIGHT_STRING(text)) of MySQL 8.4.2, one line for each text.
func TestDefaultCollationHasTheWeightsOfMySQL(t *testing.T) {
	c := collator(t, "utf8mb4_0900_ai_ci")
	digest := func(texts []string) string {
		h := sha256.New()
		for _, s := range texts {
			h.Write(fmt.Appendf(nil, "%X\n", c.AppendKey(nil, []byte(s))))
		}
		return fmt.Sprintf("%x", h.Sum(nil))
	}
	var characters []string
	for r := range rune(utf8.MaxRune + 1) {
		if utf8.ValidRune(r) {
			characters = append(characters, string(r))
		}
	}
	require.Equal(t, "4e038965b20e2e59b6701a16074caf7b9d29bf0ff25d31ac2c78373353f4756a", digest(characters))
	contractions := slices.Sorted(slices.Values(contractionsOf(superseded0900)))
	require.Len(t, contractions, 868)
	require.Equal(t, "731d6ee85dbf7bb8c18ad2127cca7ba5c5d919faccd55c6fd07e506323752e20", digest(contractions))
}

// The superseded rules differ from the current ones only in their collator.
func TestSupersededCollationIsHidden(t *testing.T) {
	old, err := CollatorByID(Superseded0900)
	require.NoError(t, err)
	for _, pair := range [][2]string{{"cella", "cel·la"}, {"เก", "กเ"}, {"й", "и\u0306"}} {
		a, b := []byte(pair[0]), []byte(pair[1])
		require.Zero(t, old.Compare(a, b), pair)
		require.NotZero(t, collator(t, "utf8mb4_0900_ai_ci").Compare(a, b), pair)
	}
	shown, ok := CollationByID(Superseded0900)
	require.True(t, ok)
	require.Equal(t, Current0900, shown.FieldTypeID())
	require.Equal(t, "utf8mb4_0900_ai_ci", shown.Name)
}
