package xpath

import (
	"runtime/debug"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The expected results are MySQL's.
func TestExtract(t *testing.T) {
	const (
		mixed = `<a>x<b>1</b>y<b>2</b></a>`
		list  = `<a><b>1</b><b>2</b><b>3</b></a>`
		deep  = `<a><b><c>1</c></b><b><c>2</c><d>q</d></b></a>`
	)
	for _, c := range [][3]string{
		{mixed, `/a`, `x y`}, {mixed, `/a/text()`, `x y`}, {mixed, `/a/*`, `1 2`}, {mixed, `//*`, `x 1 y 2`},
		{list, `/a/b[last()]`, `3`}, {list, `/a/b[position()>1]`, `2 3`}, {list, `/a/b[.>1]`, `2 3`}, {list, `/a/b[text()="2"]`, `2`},
		{deep, `/a/b[c=2]/d`, `q`}, {deep, `/a/b[c="1" or d="q"]/c`, `1 2`}, {deep, `//d/../c`, `2`}, {deep, `count(//c)`, `2`},
		{deep, `/a/b[2]/c|/a/b[1]/c`, `1 2`}, {deep, `1+2`, `3`}, {deep, `count(//b) > 0`, `1`}, {deep, `"x"`, `x`},
		{`<a><b x="1" y="2"/></a>`, `/a/b/@*`, `1 2`}, {`<a><b x="1">t</b><b>u</b></a>`, `/a/b[not(@x)]`, `u`},
		{`<a><b x='1'>t</b></a>`, `/a/b[@x=1]`, `t`},
		{`<?xml version="1.0"?><!-- c --><a>1</a><a>2</a>`, `/a`, `1 2`}, {`text`, `/a`, ``}, {``, `/a`, ``},
		{`<A>1</A>`, `/a`, ``}, {`<a>1</a>`, `a`, `1`},
		{`<a>&lt;x&gt; &amp; <![CDATA[y]]></a>`, `/a`, `&lt;x&gt; &amp;  y`}, {`<a> b </a>`, `/a`, ` b `},
		{`<x:a>1</x:a>`, `/x:a`, `1`}, {`<a-b.c>1</a-b.c>`, `/a-b.c`, `1`},
		{`<a><b>1</b></a>`, `/a/b/child::text()`, `1`}, {`<a><b>1</b></a>`, `/descendant::b`, `1`},
		{`<a><b>1</b></a>`, `/a/self::a/b`, `1`},
	} {
		d, err := Parse(c[0])
		require.NoError(t, err, c)
		p, err := Compile(c[1])
		require.NoError(t, err, c)
		require.Equal(t, c[2], p.Extract(d), c)
	}
	for src, rest := range map[string]string{`/a/b[`: ``, `/a/b]`: `]`, ``: ``} {
		_, err := Compile(src)
		require.EqualError(t, err, "XPATH syntax error: '"+rest+"'", src)
	}
	for _, src := range []string{`<a><b>1</a>`, `<a x="1">1`, `</a>`} {
		_, err := Parse(src)
		require.Error(t, err, src)
	}
}

// A long chain of operators needs no deep stack.
func TestLongChain(t *testing.T) {
	defer debug.SetMaxStack(debug.SetMaxStack(1 << 20))
	d, err := Parse("<a>x</a>")
	require.NoError(t, err)
	for src, want := range map[string]string{strings.Repeat("1+", 50_000) + "1": "50001", strings.Repeat("a|", 50_000) + "a": "x"} {
		p, err := Compile(src)
		require.NoError(t, err)
		require.Equal(t, want, p.Extract(d))
	}
}

func TestReplace(t *testing.T) {
	for _, c := range [][3]string{
		{`<a><b>ccc</b><d></d></a>`, `/a`, `*`}, {`<a><b>ccc</b><d></d></a>`, `/b`, `<a><b>ccc</b><d></d></a>`},
		{`<a><b>ccc</b><d></d></a>`, `//b`, `<a>*<d></d></a>`},
		{`<a><d></d><b>ccc</b><d></d></a>`, `/a/d`, `<a><d></d><b>ccc</b><d></d></a>`},
		{`<a><b x="1">ccc</b></a>`, `/a/b/@x`, `<a><b *>ccc</b></a>`},
		{`<a><b x="1">ccc</b></a>`, `/a/b/text()`, `<a><b x="1">*</b></a>`}, {` <a> <b/> </a> `, `/a/b`, ` <a> * </a> `},
	} {
		d, err := Parse(c[0])
		require.NoError(t, err, c)
		p, err := Compile(c[1])
		require.NoError(t, err, c)
		out, ok := p.Replace(d, "*")
		require.True(t, ok)
		require.Equal(t, c[2], out, c)
	}
}

// FuzzPath checks that parsing and evaluation never panic, for any path and any document.
func FuzzPath(f *testing.F) {
	f.Add(`<a x="1">1<b/></a>`, `//b[@x=1 or position()<last()]/..|/a`)
	f.Add(`<a x=1 x>`, `-(1 div 0)`)
	f.Fuzz(func(_ *testing.T, doc, path string) {
		if len(doc) > 1000 || len(path) > 100 {
			return
		}
		d, err := Parse(doc)
		if err != nil {
			return
		}
		if p, err := Compile(path); err == nil {
			p.Extract(d)
			p.Replace(d, "")
		}
	})
}
