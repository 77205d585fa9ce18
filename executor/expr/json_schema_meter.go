package expr

import (
	"errors"
	"regexp"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"

	"github.com/scree-db/scree/codec/value"
)

// The library of JSON Schema has no limits, and references can make a validation exponential. This file puts it under a workMeter,
// through the callback that each subschema has for its format.

// The memory that the library needs, in bytes.
const (
	// documentValueBytes is for a value of the document and an error about it, and schemaValueBytes for a value of the schema.
	documentValueBytes = 256
	schemaValueBytes   = 2048
	// validationBytes is for an error that the validation against a subschema may leave.
	validationBytes = 128
)

// validationSteps is the cost of one subschema or one comparison of values, in the steps of a workMeter.
const validationSteps = 64

// maxSubschemas bounds a schema. The library takes quadratic time to list its subschemas, and cannot be interrupted meanwhile.
const maxSubschemas = 1 << 14

// memoryOfValues returns the memory that the library needs for n, which is at a depth of its document.
func memoryOfValues(n value.JSONNode, bytesEach, depth int) int {
	const locationBytes = 16 // an error has a copy of the path to its value
	size := bytesEach + depth*locationBytes
	for k := range n.Len() {
		size += memoryOfValues(n.At(k), bytesEach, depth+1)
	}
	return size
}

// countSubschemas returns the number of objects and literals in n, which are the values that can be schemas.
func countSubschemas(n value.JSONNode) (count int) {
	if n.IsObject() || n.Type() == value.JSONLiteral {
		count = 1
	}
	for k := range n.Len() {
		count += countSubschemas(n.At(k))
	}
	return count
}

// overBudget is the panic that unwinds the library when the meter refuses. Only validate recovers it.
type overBudget struct{}

// validate is Schema.Validate for a schema of a meteredCompiler. The result is meaningless if the meter has an error.
func validate(schema *jsonschema.Schema, doc any) error {
	defer func() {
		if raised := recover(); raised != nil && raised != (overBudget{}) {
			panic(raised)
		}
	}()
	return schema.Validate(doc)
}

// meteredCompiler returns a compiler whose schemas, and whose own work, count on m.
func meteredCompiler(m *workMeter) *jsonschema.Compiler {
	c, compiled := jsonschema.NewCompiler(), 0
	c.AssertVocabs()
	c.RegisterVocabulary(&jsonschema.Vocabulary{
		URL: "schema:meter",
		Compile: func(ctx *jsonschema.CompilerContext, _ map[string]any) (jsonschema.SchemaExt, error) {
			meterSchema(ctx.Enqueue(nil), m)
			if compiled++; !m.spend(compiled * validationSteps) { // the library searches a list of all subschemas
				return nil, m.err
			}
			return nil, nil
		},
	})
	c.UseRegexpEngine(func(text string) (jsonschema.Regexp, error) {
		if !m.reserve(len(text) * instructionBytes) {
			return nil, m.err
		}
		re, err := compileMetered(text, len(text), m)
		return schemaPattern{re, m}, err
	})
	return c
}

// meterSchema makes each validation against s count on m. The library checks the enumeration just before the format. It moves into
// the callback, because a value that is not listed would otherwise never get there.
func meterSchema(s *jsonschema.Schema, m *workMeter) {
	format, steps := s.Format, validationSteps
	var enum *jsonschema.Schema
	if s.Enum != nil {
		enum, steps = &jsonschema.Schema{Location: s.Location, Enum: s.Enum}, steps*(1+len(s.Enum.Values))
	}
	branches := 1 + len(s.AllOf) + len(s.AnyOf) + len(s.OneOf)
	steps += validationSteps*branches + len(s.Required) + len(s.Dependencies)
	s.Enum, s.Format = nil, &jsonschema.Format{Validate: func(v any) error {
		elements, text := sizeOfAny(v)
		if !m.spend(steps+text+elements*validationSteps*(1+len(s.PatternProperties))) || !m.reserve((branches+elements)*validationBytes) {
			panic(overBudget{})
		}
		if enum != nil {
			if err := enum.Validate(v); err != nil {
				return err
			}
		}
		if format == nil {
			return nil
		}
		return format.Validate(v)
	}}
}

func sizeOfAny(v any) (elements, text int) {
	switch v := v.(type) {
	case []any:
		return len(v), 0
	case map[string]any:
		return len(v), 0
	case string:
		return 0, len(v)
	}
	return 0, 0
}

// failedKeyword returns the keyword that an error without causes is about.
func failedKeyword(failure *jsonschema.ValidationError) string {
	if format, ok := failure.ErrorKind.(*kind.Format); ok && errors.As(format.Err, new(*jsonschema.ValidationError)) {
		return "enum" // see meterSchema
	}
	if path := failure.ErrorKind.KeywordPath(); len(path) > 0 {
		return path[0]
	}
	return ""
}

// schemaPattern is a regular expression whose long searches end with the query.
type schemaPattern struct {
	*regexp.Regexp
	meter *workMeter
}

// MatchString implements jsonschema.Regexp.
func (p schemaPattern) MatchString(s string) bool {
	if size := len(p.String()); len(s)*size > meterInterval {
		return p.MatchReader(meteredText{strings.NewReader(s), p.meter, size})
	}
	return p.meter.spend(len(s)*len(p.String())) && p.Regexp.MatchString(s)
}
