package account

import (
	"cmp"
	"encoding/binary"
	"net/netip"
	"strings"

	"github.com/scree-db/scree/internal/sqlquote"
)

// Name identifies an account by user name and by the hosts from which it may connect. Host is a pattern with % and _, an address,
// or a network such as 10.1.0.0/16 or 10.1.0.0/255.255.0.0. Role names have the same form.
type Name struct {
	User string `json:"user"`
	Host string `json:"host"`
}

// AnyHost is the pattern that matches all hosts.
const AnyHost = "%"

// localhost matches every client on the server's own machine.
const localhost = "localhost"

// NewName returns an account name normalized as in MySQL: the host is in lower case, and an empty host becomes AnyHost.
func NewName(user, host string) Name {
	return Name{user, strings.ToLower(cmp.Or(host, AnyHost))}
}

// String formats the name for error messages: 'user'@'host'.
func (n Name) String() string { return "'" + n.User + "'@'" + n.Host + "'" }

// Plain formats the name as CURRENT_USER() does: user@host.
func (n Name) Plain() string { return n.User + "@" + n.Host }

// SQL formats the name with quoted identifiers, as SHOW GRANTS does.
func (n Name) SQL() string { return sqlquote.Identifier(n.User) + "@" + sqlquote.Identifier(n.Host) }

func quoteText(s string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, "'", `\'`, "\n", `\n`, "\r", `\r`, "\x00", `\0`).Replace(s) + "'"
}

func compareNames(a, b Name) int {
	return cmp.Or(strings.Compare(a.User, b.User), strings.Compare(a.Host, b.Host))
}

// isHostName reports whether host is a machine name, which only a DNS lookup could match.
func isHostName(host string) bool {
	if host == localhost || strings.ContainsAny(host, "%_:/") {
		return false
	}
	_, err := netip.ParseAddr(host)
	return err != nil && host != ""
}

// matchHost reports whether a client's address matches a host pattern.
func matchHost(pattern, client string) bool {
	if pattern == AnyHost || pattern == client {
		return true
	}
	addr, err := netip.ParseAddr(client)
	local := client == localhost || err == nil && addr.Unmap().IsLoopback()
	if local && MatchPattern(pattern, localhost, false) {
		return true
	}
	if err != nil {
		return MatchPattern(pattern, client, false)
	}
	addr = addr.Unmap()
	if network, ok := parseNetwork(pattern); ok {
		return network.Contains(addr)
	}
	if p, err := netip.ParseAddr(pattern); err == nil {
		return p.Unmap() == addr
	}
	return MatchPattern(pattern, addr.String(), false)
}

// parseNetwork parses ADDRESS/BITS and ADDRESS/MASK.
func parseNetwork(pattern string) (netip.Prefix, bool) {
	base, mask, ok := strings.Cut(pattern, "/")
	if !ok {
		return netip.Prefix{}, false
	}
	if p, err := netip.ParsePrefix(pattern); err == nil {
		return p, true
	}
	addr, err1 := netip.ParseAddr(base)
	m, err2 := netip.ParseAddr(mask)
	if err1 != nil || err2 != nil || !addr.Is4() || !m.Is4() {
		return netip.Prefix{}, false
	}
	four := m.As4()
	bits := 0
	for v := binary.BigEndian.Uint32(four[:]); v&(1<<31) != 0; v <<= 1 {
		bits++
	}
	p := netip.PrefixFrom(addr, bits)
	return p, p.IsValid()
}

// MatchPattern matches s as LIKE does: % matches any sequence, _ matches one character, and \ escapes the next character. If fold
// is true, ASCII case is ignored.
func MatchPattern(pattern, s string, fold bool) bool {
	star, back := -1, 0 // position of the last % in pattern, and the end of its match in s
	p, i := 0, 0
	for i < len(s) {
		switch {
		case p < len(pattern) && pattern[p] == '%':
			star, back = p, i
			p++
			continue
		case p < len(pattern):
			at, c := p, pattern[p]
			if c == '\\' && p+1 < len(pattern) {
				at++
				c = pattern[at]
			} else if c == '_' {
				p, i = p+1, i+runeLen(s[i])
				continue
			}
			if c == s[i] || fold && lower(c) == lower(s[i]) {
				p, i = at+1, i+1
				continue
			}
		}
		if star < 0 {
			return false
		}
		back++
		p, i = star+1, back
	}
	for p < len(pattern) && pattern[p] == '%' {
		p++
	}
	return p == len(pattern)
}

func lower(c byte) byte {
	if 'A' <= c && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}

// runeLen returns the length of a UTF-8 sequence from its first byte.
func runeLen(first byte) int {
	switch {
	case first >= 0xf0:
		return 4
	case first >= 0xe0:
		return 3
	case first >= 0xc0:
		return 2
	}
	return 1
}

// specificity ranks patterns as MySQL does; higher is more specific. Patterns without a wildcard rank highest, and the others rank
// by the length of their literal prefix. The empty pattern ranks lowest.
func specificity(pattern string) int {
	if pattern == "" {
		return -1
	}
	for i := 0; i < len(pattern); i++ {
		switch pattern[i] {
		case '\\':
			i++
		case '%', '_':
			return i
		}
	}
	return literal
}

// literal is the specificity of patterns without a wildcard.
const literal = 1 << 16
