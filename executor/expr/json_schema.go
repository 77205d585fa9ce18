package expr

import (
	"bytes"
	"cmp"
	"errors"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/scree-db/scree/codec/value"
)

// schemaCall is a call of JSON_SCHEMA_VALID or JSON_SCHEMA_VALIDATION_REPORT. It caches the compiled schema of the previous row.
type schemaCall struct {
	text   []byte
	schema *jsonschema.Schema
	meter  workMeter
}

func bindJSONSchema(row func(c *schemaCall, f *frame, i int) error) func(*frame) (kernel, error) {
	return func(f *frame) (kernel, error) {
		c := &schemaCall{meter: workMeter{ctx: f.ctx}}
		return eachRow(func(f *frame, i int) error {
			err := row(c, f, i)
			return cmp.Or(c.meter.finish(), err)
		}), nil
	}
}

// schemaURL is the name under which a schema is compiled. Errors report locations in it as schemaURL#/path.
const schemaURL = "schema:document"

// noLoader rejects references to external schemas.
type noLoader struct{}

func (noLoader) Load(url string) (any, error) {
	return nil, value.Errorf(value.CodeNotSupported,
		"This version of Scree doesn't yet support 'references to other documents in JSON Schema' (%s)", url)
}

// jsonToAny converts a binary JSON document to the Go values of encoding/json, with numbers kept as text.
func (c *schemaCall) jsonToAny(root value.JSONNode, valueBytes int) (any, error) {
	const copies = 4 // of the text: printed, buffered, and decoded
	if !c.meter.reserve(memoryOfValues(root, valueBytes, 0) + copies*root.Size()) {
		return nil, c.meter.err
	}
	text, err := root.AppendText(nil)
	if err != nil {
		return nil, err
	}
	return jsonschema.UnmarshalJSON(bytes.NewReader(text))
}

// check validates the document of row i against the schema of that row.
func (c *schemaCall) check(f *frame, i int) (failure *jsonschema.ValidationError, err error) {
	if text := f.a[0].str(i); c.schema == nil || !bytes.Equal(text, c.text) {
		if c.schema, err = c.compile(text); err != nil {
			return nil, err
		}
		c.text = append(c.text[:0], text...)
	}
	root, err := f.jsonArg(1, i)
	if err != nil {
		return nil, err
	}
	doc, err := c.jsonToAny(root, documentValueBytes)
	if err != nil {
		return nil, err
	}
	if err = validate(c.schema, doc); errors.As(err, &failure) {
		return failure, nil
	}
	return nil, err
}

func (c *schemaCall) compile(text []byte) (*jsonschema.Schema, error) {
	root, err := value.ReadJSON(text)
	if err != nil {
		return nil, err
	}
	if countSubschemas(root) > maxSubschemas {
		return nil, value.Errorf(value.CodeNotSupported,
			"This version of Scree doesn't yet support 'a JSON Schema with more than %d objects and literals'", maxSubschemas)
	}
	doc, err := c.jsonToAny(root, schemaValueBytes)
	if err != nil {
		return nil, err
	}
	if _, ok := doc.(map[string]any); !ok {
		return nil, value.Errorf(3853, "Invalid JSON type in argument 1 to function json_schema_valid; an object is required.")
	}
	compiler := meteredCompiler(&c.meter)
	compiler.DefaultDraft(jsonschema.Draft4)
	compiler.UseLoader(noLoader{})
	if err := compiler.AddResource(schemaURL, doc); err != nil {
		return nil, err
	}
	schema, err := compiler.Compile(schemaURL)
	var elsewhere *jsonschema.LoadURLError
	switch {
	case errors.As(err, &elsewhere):
		return nil, elsewhere.Err
	case err != nil:
		return nil, value.Errorf(value.CodeWrongArguments, "Invalid JSON Schema: %v", err)
	}
	return schema, nil
}

func (c *schemaCall) valid(f *frame, i int) error {
	failure, err := c.check(f, i)
	f.out.setBool(i, failure == nil)
	return err
}

// report returns {"valid": true}, or the first failed requirement and its location.
func (c *schemaCall) report(f *frame, i int) error {
	failure, err := c.check(f, i)
	if err != nil {
		return err
	}
	var members []value.JSONMember
	set := func(key string, doc []byte) {
		members = append(members, value.JSONMember{Key: []byte(key), Value: doc})
	}
	set("valid", value.JSONFromBool(failure == nil))
	if failure != nil {
		for len(failure.Causes) > 0 {
			failure = failure.Causes[0]
		}
		_, schemaAt, _ := strings.Cut(failure.SchemaURL, "#")
		schemaAt, docAt := "#"+schemaAt, "#"
		for _, key := range failure.InstanceLocation {
			docAt += "/" + strings.NewReplacer("~", "~0", "/", "~1").Replace(key)
		}
		keyword := failedKeyword(failure)
		reason := "The JSON document location '" + docAt + "' failed requirement '" + keyword +
			"' at JSON Schema location '" + schemaAt + "'"
		for _, part := range [][2]string{
			{"reason", reason}, {"schema-location", schemaAt}, {"document-location", docAt}, {"schema-failed-keyword", keyword},
		} {
			set(part[0], value.JSONFromString([]byte(part[1])))
		}
	}
	report, err := value.JSONObjectOf(members)
	if err != nil {
		return err
	}
	return f.put(i, report)
}
