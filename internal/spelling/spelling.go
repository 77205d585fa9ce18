// Package spelling finds the name that was meant by a misspelt one.
package spelling

import (
	"strings"
	"unicode/utf8"
)

// Nearest returns the name that differs least from a word, or "" if none is near. A letter that is missing, superfluous or wrong, and two that
// have changed places, are one difference each; a third of the letters may differ.
func Nearest(word string, names []string) string {
	best, least := "", utf8.RuneCountInString(word)/3+1
	for _, name := range names {
		if n := distance([]rune(strings.ToLower(word)), []rune(strings.ToLower(name)), least); n < least {
			best, least = name, n
		}
	}
	return best
}

// DidYouMean is the end of a message about an unknown word: empty if no name is near.
func DidYouMean(word string, names []string) string {
	if name := Nearest(word, names); name != "" {
		return "; did you mean " + name + "?"
	}
	return ""
}

// distance counts the differences of two words. The result is limit if there are as many or more.
func distance(a, b []rune, limit int) int {
	if len(a)-len(b) >= limit || len(b)-len(a) >= limit {
		return limit
	}
	// Rows of the table whose cell (i, j) is the distance of the first i letters of a and j of b.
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
