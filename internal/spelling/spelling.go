// Package spelling suggests corrections for misspelt names.
package spelling

import (
	"strings"
	"unicode/utf8"
)

// Nearest returns the name with the smallest edit distance to word, ignoring case. An insertion, a deletion, a substitution and a
// transposition of adjacent letters each count as one edit. It returns "" if every distance exceeds a third of the word's length.
func Nearest(word string, names []string) string {
	best, least := "", utf8.RuneCountInString(word)/3+1
	for _, name := range names {
		if n := distance([]rune(strings.ToLower(word)), []rune(strings.ToLower(name)), least); n < least {
			best, least = name, n
		}
	}
	return best
}

// DidYouMean returns a suggestion to append to a message about an unknown word, or "" if no name is close.
func DidYouMean(word string, names []string) string {
	if name := Nearest(word, names); name != "" {
		return "; did you mean " + name + "?"
	}
	return ""
}

// distance returns the Damerau-Levenshtein (optimal string alignment) distance of a and b, capped at limit.
func distance(a, b []rune, limit int) int {
	if len(a)-len(b) >= limit || len(b)-len(a) >= limit {
		return limit
	}
	// The last three rows of the table whose cell (i, j) is the distance between a[:i] and b[:j].
	before, last, row := make([]int, len(b)+1), make([]int, len(b)+1), make([]int, len(b)+1)
	for j := range last {
		last[j] = j
	}
	for i := range a {
		row[0] = i + 1
		for j := range b {
			changed := last[j]
			if a[i] != b[j] {
				changed++
			}
			row[j+1] = min(changed, last[j+1]+1, row[j]+1)
			if i > 0 && j > 0 && a[i] == b[j-1] && a[i-1] == b[j] {
				row[j+1] = min(row[j+1], before[j-1]+1)
			}
		}
		before, last, row = last, row, before
	}
	return min(last[len(b)], limit)
}
