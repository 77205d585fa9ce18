package syntax

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTokensRespectParentheses(t *testing.T) {
	ts := Parts("KEY (a DESC, f(b, c)) 'desc' `desc` DESC", 0)
	assert.Equal(t, 3, ts.Index("asc|desc"))
	assert.Equal(t, len(ts)-1, ts.Find("asc|desc"))
	inner, rest := ts.Enclosed()
	assert.Equal(t, []Tokens{ts[2:4], ts[5:11]}, inner.Split())
	assert.Equal(t, ts[12:], rest)
	inner, _ = ts[:11].Enclosed()
	assert.Empty(t, inner, "unclosed")

	c := Cursor{Parts: ts}
	assert.Equal(t, "desc", c.SkipPast("asc|desc"))
	assert.Empty(t, c.Rest())
	assert.Empty(t, c.SkipPast("desc"))
}
