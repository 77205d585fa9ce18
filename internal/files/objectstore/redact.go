package objectstore

import (
	"slices"
	"strings"
)

// hidden replaces a credential.
const hidden = "<secret>"

var (
	// publicParameters are the parameters of a URL whose values may be shown.
	publicParameters = []string{"endpoint", "region", "force-path-style", "storage-class", "sse", "sse-kms-key-id"}
	// secretParameters hold credentials, in the URLs of this package or of TiDB.
	secretParameters = []string{"access-key", "secret-access-key", "session-token", "account-key", "sas-token", "encryption-key"}
)

func normalizeParameter(name string) string {
	return strings.ToLower(strings.ReplaceAll(name, "_", "-"))
}

// MentionsCredentials reports whether text contains a URL parameter that holds a credential.
func MentionsCredentials(text string) bool {
	if !strings.Contains(text, "=") {
		return false
	}
	text = normalizeParameter(text)
	return slices.ContainsFunc(secretParameters, func(name string) bool { return strings.Contains(text, name+"=") })
}

// HasCredentials reports whether a URL has a part that Redact hides. A question mark that no parameter follows is a wildcard.
func HasCredentials(pattern string) bool {
	path, _ := CutParameters(pattern)
	parameters := pattern[len(path):]
	return MentionsCredentials(pattern) || withoutUserinfo(path) != path || Redact(parameters) != parameters
}

// Redact returns a URL without its credentials. Mistyped URLs are logged too, so it accepts any separator between parameters and
// hides every parameter that is not known to be public.
func Redact(location string) string {
	var out strings.Builder
	inQuery := false
	for first := true; ; first = false {
		end := strings.IndexAny(location, "?&;")
		if end < 0 {
			end = len(location)
		}
		part := location[:end]
		name, _, hasValue := strings.Cut(part, "=")
		switch known := normalizeParameter(name); {
		case slices.Contains(secretParameters, known):
			out.WriteString(name + "=" + hidden)
		case MentionsCredentials(part):
			out.WriteString(hidden)
		case first, part == "", !inQuery && !hasValue, slices.Contains(publicParameters, known):
			out.WriteString(withoutUserinfo(part))
		default:
			out.WriteString(hidden)
		}
		if end == len(location) {
			return out.String()
		}
		out.WriteByte(location[end])
		inQuery, location = inQuery || location[end] == '?', location[end+1:]
	}
}

// withoutUserinfo hides KEY:SECRET in SCHEME://KEY:SECRET@HOST. The secret may contain slashes.
func withoutUserinfo(text string) string {
	scheme, rest, _ := strings.Cut(text, "://")
	authority, _, _ := strings.Cut(rest, "/")
	if at := strings.LastIndexByte(rest, '@'); at >= 0 && strings.Contains(authority, ":") {
		return scheme + "://" + hidden + rest[at:]
	}
	return text
}
