//go:build !purego

package textbatch

// translate writes the keys of n chunks of text, and n+1 elements of chunks. It reads one byte beyond the text.
//
//go:noescape
func translate(keys, text *byte, chunks *chunk, n int, l *lookups)

// translateWide writes the keys of n blocks of text, and the position of each character. It reads three bytes beyond the text.
//
//go:noescape
func translateWide(keys, text *byte, positions *position, n int, l *wideLookups)

// skipMismatches returns the first position in n chunks of text at which four bytes of the needle match, or else their end. It
// reads size-1 bytes beyond them. size is at least 2.
//
//go:noescape
func skipMismatches(text *byte, n int, needle *byte, size int) int

// skipClasses returns the first position in n chunks of text at which the last character of a match may begin, or else their end.
// It reads two bytes beyond them.
//
//go:noescape
func skipClasses(text *byte, n int, p *classPattern) int

// compactions has for each mask the shuffle that moves its bytes to the front.
var compactions [256][8]byte

func init() {
	for mask := range compactions {
		n := 0
		for i := range byte(8) {
			compactions[mask][n] = i
			n += mask >> i & 1
		}
	}
}
