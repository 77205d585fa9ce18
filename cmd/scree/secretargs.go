package main

import (
	"strings"
	"unsafe"

	"github.com/scree-db/scree/internal/files/objectstore"
)

// hideSecretArgs overwrites the arguments that have passwords or S3 keys, as MySQL's client does, and returns a copy of all. The
// strings of os.Args are the memory that the process list shows. They must be writable, and nothing else may have kept them.
func hideSecretArgs(args []string) []string {
	copied := make([]string, len(args))
	for i, arg := range args {
		copied[i] = strings.Clone(arg)
		isValue := i > 0 && (copied[i-1] == "-p" || copied[i-1] == "--password")
		hasValue := strings.HasPrefix(arg, "--password=") || strings.HasPrefix(arg, "-p") && arg != "-p"
		if isValue || hasValue || objectstore.MentionsCredentials(arg) {
			shown := unsafe.Slice(unsafe.StringData(arg), len(arg))
			for j := range shown {
				shown[j] = 'x'
			}
		}
	}
	return copied
}
