// Package directplan runs plans that people write: JSON documents with table names, column names and SQL expressions.
// docs/guides/plans.md describes the format. No gateway takes part:
//
//	format.go    the document
//	params.go    the values of its parameters
//	sql.go       its fields as one SELECT statement
//	compile.go   the gateway's binder and planner, over the stored schema or a table of key-value pairs (keys.go)
//	run.go       DAG requests to the stores, and the operators that merge their partial results
//
// document.go and check.go run and check DAG requests that are given in tipb (package dagjson).
package directplan

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/spelling"
)

// MaxBytes bounds the text of a plan.
const MaxBytes = 256 << 10

// defaultCollation is the connection collation of scree sql and of most drivers.
const defaultCollation = "utf8mb4_general_ci"

// Error reports an invalid plan.
type Error struct {
	// Field is the path of the offending field, such as select[1]. It is empty if the whole document is at fault.
	Field string
	Err   error
}

func (e *Error) Error() string {
	if e.Field == "" {
		return "plan: " + e.Err.Error()
	}
	return "plan field " + e.Field + ": " + e.Err.Error()
}

func (e *Error) Unwrap() error { return e.Err }

func errorf(field, format string, args ...any) error {
	return &Error{field, fmt.Errorf(format, args...)}
}

// plan is a decoded document.
type plan struct {
	table            string     // empty if keys is set
	keys             *keySource // nil if table is set
	where, having    string
	selects          []string
	groupBy, orderBy []string
	limit            *uint64
	offset           uint64
	timeZone         string
	collation        string
	snapshot         uint64
	params           map[string]any
	// limitText and offsetText are the fields as they are written. bindParams sets limit and offset.
	limitText, offsetText json.RawMessage
}

// IsPlan reports whether text is a plan rather than a dagjson document, which has the member "dag".
func IsPlan(text []byte) bool {
	var members map[string]json.RawMessage
	if json.NewDecoder(bytes.NewReader(text)).Decode(&members) != nil {
		return !bytes.Contains(text, []byte(`"dag"`))
	}
	return members["dag"] == nil && members["ranges"] == nil
}

// member is a field of a JSON object: where it is decoded to, and what it should look like.
type member struct {
	into any
	want string
}

func parsePlan(text []byte) (*plan, error) {
	if len(text) > MaxBytes {
		return nil, errorf("", "it has %d bytes, more than %d", len(text), MaxBytes)
	}
	p := &plan{timeZone: "UTC", collation: defaultCollation}
	var from json.RawMessage
	const expression, expressions = "a SQL expression in a string", "an array of SQL expressions in strings"
	err := decodeObject(text, "", map[string]member{
		"from":      {&from, ""},
		"where":     {&p.where, expression},
		"group_by":  {&p.groupBy, expressions},
		"select":    {&p.selects, expressions},
		"having":    {&p.having, expression},
		"order_by":  {&p.orderBy, expressions},
		"limit":     {&p.limitText, ""},
		"offset":    {&p.offsetText, ""},
		"time_zone": {&p.timeZone, `a string such as "Europe/Berlin" or "+05:30"`},
		"collation": {&p.collation, `a string such as "utf8mb4_bin"`},
		"snapshot":  {&p.snapshot, "a timestamp of the placement driver, as a number"},
		"params":    {&p.params, `an object such as {"city": "Oslo"}`},
	})
	if err != nil {
		return nil, err
	}
	if p.selects == nil {
		p.selects = []string{"*"}
	}
	switch {
	case len(p.selects) == 0:
		return nil, errorf("select", "want at least one expression")
	case bytes.HasPrefix(from, []byte("{")):
		p.keys, err = parseKeySource(from)
	case json.Unmarshal(from, &p.table) != nil || p.table == "":
		err = errorf("from", `want a table as "database.table", or keys as {"prefix": "..."}`)
	}
	if err == nil && p.keys != nil && p.keys.raw && p.snapshot != 0 {
		err = errorf("snapshot", "raw keys have no versions")
	}
	return p, err
}

// decodeObject decodes a JSON object into members. Unknown and repeated names are errors: they would silently change the plan.
func decodeObject(text []byte, path string, members map[string]member) error {
	var whole json.RawMessage
	if err := json.Unmarshal(text, &whole); err != nil {
		if syntax := new(json.SyntaxError); errors.As(err, &syntax) {
			return errorf("", "invalid JSON in line %d: %w", 1+bytes.Count(text[:syntax.Offset], []byte("\n")), err)
		}
		return &Error{Err: err}
	}
	dec := json.NewDecoder(bytes.NewReader(whole))
	dec.UseNumber() // parameters keep all their digits
	if open, err := dec.Token(); err != nil || open != json.Delim('{') {
		return errorf("", "want a JSON object")
	}
	seen := map[string]bool{}
	for dec.More() {
		token, err := dec.Token()
		if err != nil {
			return &Error{Err: err}
		}
		name, _ := token.(string)
		m, known := members[name]
		switch {
		case !known:
			names := slices.Sorted(maps.Keys(members))
			return errorf(path+name, "unknown field%s; the fields are %s", suggestion(name, names), strings.Join(names, ", "))
		case seen[name]:
			return errorf(path+name, "given twice")
		case dec.Decode(m.into) != nil:
			return errorf(path+name, "want %s", m.want)
		}
		seen[name] = true
	}
	return nil
}

// suggestion returns a parenthesis with the name that word probably misspells, or "".
func suggestion(word string, names []string) string {
	if near := spelling.Nearest(word, names); near != "" {
		return " (did you mean " + near + "?)"
	}
	return ""
}
