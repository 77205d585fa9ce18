package scalar

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/reference"
)

var argumentTypes = map[rune]string{
	'i': "integer", 'r': "double", 'd': "decimal", 's': "string", 't': "datetime", 'p': "datetime", 'u': "time",
	'j': "json", 'b': "boolean", 'x': "any", 'g': "geometry",
}

// sqlSyntax has the functions whose calls in SQL differ from their entries in the function table.
var sqlSyntax = map[string]string{
	"aes_decrypt":    "AES_DECRYPT(string, key [, iv, kdf, salt, info])",
	"aes_encrypt":    "AES_ENCRYPT(string, key [, iv, kdf, salt, info])",
	"convert":        "CONVERT(any USING charset)",
	"get_format":     "GET_FORMAT(DATE | TIME | DATETIME, string)",
	"insert_func":    "INSERT(string, integer, integer, string)",
	"json_memberof":  "any MEMBER OF(json)",
	"json_value":     "JSON_VALUE(json, path [RETURNING type] [... ON EMPTY] [... ON ERROR])",
	"position":       "POSITION(string IN string)",
	"unix_timestamp": "UNIX_TIMESTAMP([any])",
	"weight_string":  "WEIGHT_STRING(any [AS CHAR(n) | AS BINARY(n)])",
}

// signature formats a function's name and the types of its arguments.
func signature(t *testing.T, name string) string {
	if syntax, ok := sqlSyntax[name]; ok {
		return syntax
	}
	var args []string
	required := -1
	for _, letter := range functions[name].args {
		switch letter {
		case '?':
			required = len(args)
		case '*':
			if required < 0 {
				required = len(args) - 1
			}
			args[len(args)-1] += " ..."
		default:
			require.Contains(t, argumentTypes, letter, name)
			args = append(args, argumentTypes[letter])
		}
	}
	list := strings.Join(args, ", ")
	if required == 0 {
		list = "[" + list + "]"
	} else if required > 0 {
		list = strings.Join(args[:required], ", ") + " [, " + strings.Join(args[required:], ", ") + "]"
	}
	return strings.ToUpper(name) + "(" + list + ")"
}

func TestReferenceScalarFunctions(t *testing.T) {
	remaining := maps.Clone(functions)
	var b strings.Builder
	write := func(title string, family map[string]fnDef) {
		b.WriteString("### " + title + "\n\n")
		for _, name := range slices.Sorted(maps.Keys(family)) {
			b.WriteString("- " + reference.Code(signature(t, name)) + "\n")
			delete(remaining, name)
		}
		b.WriteString("\n")
	}
	write("Strings", stringFunctions())
	write("Numbers", mathFunctions())
	write("Dates and times", timeFunctions())
	write("Comparison and control flow", controlFunctions())
	write("JSON", jsonFunctions())
	write("Vectors", vectorFunctions())
	write("Geometries", spatialFunctions())
	write("Encryption and UUIDs", cryptoFunctions())
	write("Synonyms and other functions", remaining)
	reference.Check(t, "functions.md", "scalar functions", b.String())

	session := slices.Concat(slices.Collect(maps.Keys(sessionInfo)), slices.Collect(maps.Keys(sessionCalls)), clockFunctions)
	for i, name := range session {
		session[i] = strings.ToUpper(name)
	}
	slices.Sort(session)
	reference.Check(t, "functions.md", "session functions", reference.List(slices.Compact(session)))
}
