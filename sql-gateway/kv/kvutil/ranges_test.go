package kvutil

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage/kvclient"
)

func TestSubtract(t *testing.T) {
	parse := func(text string) (ranges []kvclient.KeyRange) {
		for r := range strings.FieldsSeq(text) {
			start, end, _ := strings.Cut(r, "-")
			ranges = append(ranges, kvclient.KeyRange{Start: []byte(start), End: []byte(end)})
		}
		return ranges
	}
	for holes, want := range map[string]string{
		"": "-c e-g x-", "c-e g-x": "-c e-g x-", "a-b": "-a b-c e-g x-", "y-z b-f": "-b f-g x-y z-", "-g x-y": "y-",
	} {
		require.Equal(t, parse(want), Subtract(parse("-c e-g x-"), parse(holes)), holes)
	}
}
