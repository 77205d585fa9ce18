package expr

import (
	"bytes"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// jsonFunctions look into documents, report on them as wholes, and make new ones of old ones.
func jsonFunctions() functions {
	return functions{
		tipb.ScalarFuncSig_JsonExtractSig:       {spec: "js*:j", build: newExtract},
		tipb.ScalarFuncSig_JsonUnquoteSig:       {spec: "s:s", build: newUnquote},
		tipb.ScalarFuncSig_JsonQuoteSig:         {spec: "s:s", row: jsonQuoteRow},
		tipb.ScalarFuncSig_JsonTypeSig:          {spec: "j:s", row: jsonTypeRow},
		tipb.ScalarFuncSig_JsonValidJsonSig:     {spec: "j:i", row: func(f *frame, i int) error { return f.setInt(i, 1) }},
		tipb.ScalarFuncSig_JsonValidOthersSig:   {spec: "x:i", row: func(f *frame, i int) error { return f.setInt(i, 0) }},
		tipb.ScalarFuncSig_JsonValidStringSig:   {spec: "s:i", row: jsonValidRow},
		tipb.ScalarFuncSig_JsonLengthSig:        {spec: "j?s:i", row: jsonLengthRow},
		tipb.ScalarFuncSig_JsonDepthSig:         {spec: "j:i", row: jsonDepthRow},
		tipb.ScalarFuncSig_JsonKeysSig:          {spec: "j:j", row: jsonKeysRow},
		tipb.ScalarFuncSig_JsonKeys2ArgsSig:     {spec: "js:j", row: jsonKeysRow},
		tipb.ScalarFuncSig_JsonContainsSig:      {spec: "jj?s:i", row: jsonContainsRow},
		tipb.ScalarFuncSig_JsonMemberOfSig:      {spec: "jj:i", row: jsonMemberOfRow},
		tipb.ScalarFuncSig_JsonArraySig:         {spec: "j*:j", nulls: true, row: jsonArrayRow},
		tipb.ScalarFuncSig_JsonMergeSig:         {spec: "jj*:j", row: jsonMergeRow},
		tipb.ScalarFuncSig_JsonMergePreserveSig: {spec: "jj*:j", row: jsonMergeRow},
		tipb.ScalarFuncSig_JsonMergePatchSig:    {spec: "jj*:j", nulls: true, row: jsonPatchRow},
		tipb.ScalarFuncSig_JsonSetSig:           {spec: "x*:j", nulls: true, build: buildPairs("j", "sj", changeRow(true, true))},
		tipb.ScalarFuncSig_JsonInsertSig:        {spec: "x*:j", nulls: true, build: buildPairs("j", "sj", changeRow(true, false))},
		tipb.ScalarFuncSig_JsonReplaceSig:       {spec: "x*:j", nulls: true, build: buildPairs("j", "sj", changeRow(false, true))},
		tipb.ScalarFuncSig_JsonArrayAppendSig:   {spec: "x*:j", nulls: true, build: buildPairs("j", "sj", appendRow)},
		tipb.ScalarFuncSig_JsonObjectSig:        {spec: "x*:j", nulls: true, build: buildPairs("", "sj", objectRow)},
		tipb.ScalarFuncSig_JsonRemoveSig:        {spec: "js*:j", row: removeRow},
		tipb.ScalarFuncSig_JsonStorageSizeSig:   {spec: "j:i", row: lengthRow},
		tipb.ScalarFuncSig_JsonStorageFreeSig:   {spec: "j:i", row: func(f *frame, i int) error { return f.setInt(i, 0) }},
		tipb.ScalarFuncSig_JsonContainsPathSig:  {spec: "jss*:i", row: jsonContainsPathRow},
		tipb.ScalarFuncSig_JsonArrayInsertSig:   {spec: "x*:j", nulls: true, build: buildPairs("j", "sj", arrayInsertRow)},
		tipb.ScalarFuncSig_JsonPrettySig:        {spec: "j:s", row: jsonPrettyRow},
		tipb.ScalarFuncSig_JsonSearchSig:        {spec: "jsss*:j", nulls: true, bind: bindJSONSearch},
	}
}

// compareJSON orders two documents; damaged ones, which have no value, compare as bytes.
func compareJSON(a, b []byte) int {
	order, err := value.CompareJSON(a, b)
	if err != nil {
		return bytes.Compare(a, b)
	}
	return order
}

var jsonZero = value.JSONFromInt64(0)

// jsonIsZero reports whether a document equals the number 0, MySQL's false.
func jsonIsZero(doc []byte) bool { return compareJSON(doc, jsonZero) == 0 }

func jsonExtractRow(f *frame, i int) (err error) {
	paths := make([]*value.JSONPath, len(f.a)-1)
	for k := range paths {
		if paths[k], err = parsedArg(f, k+1, i, value.ParseJSONPath); err != nil {
			return err
		}
	}
	if len(paths) == 1 && !paths[0].HasWildcard() {
		data, ok, err := value.AppendJSONAt(f.out.data, f.a[0].str(i), paths[0])
		return f.putFound(i, data, ok, err)
	}
	doc, ok, err := value.ExtractJSON(f.a[0].str(i), paths...)
	return f.putFound(i, append(f.out.data, doc...), ok, err)
}

// jsonUnquoteRow takes the quotes off a string that has them on both sides.
func jsonUnquoteRow(f *frame, i int) error {
	text, err := value.UnquoteJSONText(f.a[0].str(i))
	if err != nil {
		return err
	}
	return f.put(i, text)
}

func jsonQuoteRow(f *frame, i int) error {
	return f.putAppended(i, value.AppendJSONQuoted(f.out.data, f.a[0].str(i)))
}

func jsonTypeRow(f *frame, i int) error {
	name, err := value.JSONTypeName(f.a[0].str(i))
	if err != nil {
		return err
	}
	return f.put(i, []byte(name))
}

func jsonValidRow(f *frame, i int) error {
	text := f.a[0].str(i)
	meter := parsingMeter(f.ctx, text)
	f.out.setBool(i, value.CheckJSON(text, meter.budget()) == nil)
	return meter.finish()
}

// docAt is the document in argument 0, or its part at the path in argument k where there is one; ok is false where
// nothing is at the path.
func (f *frame) docAt(k, i int, parse func([]byte) (*value.JSONPath, error)) (doc []byte, ok bool, err error) {
	doc = f.a[0].str(i)
	if len(f.a) <= k {
		return doc, true, nil
	}
	path, err := parsedArg(f, k, i, parse)
	if err != nil {
		return nil, false, err
	}
	return value.ExtractJSON(doc, path)
}

// parseDefinitePath parses a path without wildcards.
func parseDefinitePath(text []byte) (*value.JSONPath, error) {
	path, err := value.ParseJSONPath(text)
	if err == nil && path.HasWildcard() {
		return nil, value.Errorf(3149, "In this situation, path expressions may not contain the * and ** tokens or an array range.")
	}
	return path, err
}

func jsonLengthRow(f *frame, i int) error {
	doc, ok, err := f.docAt(1, i, value.ParseJSONPath)
	if err != nil || !ok {
		f.out.setNull(i)
		return err
	}
	n, err := value.JSONLength(doc)
	f.out.i64[i] = int64(n)
	return err
}

var jsonNull = value.JSONNull()

// jsonArg returns the root of argument k. SQL's NULL is JSON's.
func (f *frame) jsonArg(k, i int) (value.JSONNode, error) {
	if f.a[k].null(i) {
		return value.ReadJSON(jsonNull)
	}
	return value.ReadJSON(f.a[k].str(i))
}

// jsonArgs returns the roots of all arguments.
func (f *frame) jsonArgs(i int) (docs []value.JSONNode, err error) {
	docs, meter := make([]value.JSONNode, len(f.a)), workMeter{ctx: f.ctx}
	for k := range docs {
		if docs[k], err = f.jsonArg(k, i); err != nil {
			return nil, err
		}
		if !meter.spend(docs[k].Size()) {
			return nil, meter.finish()
		}
	}
	return docs, nil
}

// argBytes returns the size of the strings and documents among the arguments.
func (f *frame) argBytes(i int) (n int) {
	for _, a := range f.a {
		if a.kind == column.Bytes && !a.null(i) {
			n += len(a.str(i))
		}
	}
	return n
}

// putJSON stores the document that root writes, which has about size bytes.
func (f *frame) putJSON(i, size int, root func(*value.JSONWriter) byte) (err error) {
	f.out.data, err = value.BuildJSON(f.out.data, size, root)
	f.out.end(i)
	return err
}

// putJSONOfArgs is putJSON for a document that consists of the arguments.
func (f *frame) putJSONOfArgs(i int, root func(*value.JSONWriter) byte) error {
	const entryBytes = 32 // more than the entries of an argument, and the header of an array around it
	return f.putJSON(i, f.argBytes(i)+entryBytes*len(f.a), root)
}

func jsonDepthRow(f *frame, i int) error {
	doc, err := f.jsonArg(0, i)
	if err != nil {
		return err
	}
	return f.setInt(i, jsonDepth(doc))
}

func jsonDepth(n value.JSONNode) int {
	deepest := 0
	for k := range n.Len() {
		deepest = max(deepest, jsonDepth(n.At(k)))
	}
	return deepest + 1
}

// objectAt returns the value whose keys JSON_KEYS lists, or the zero node. In its path, a cell matches only in an array.
func (f *frame) objectAt(i int) (found value.JSONNode, err error) {
	doc, err := f.jsonArg(0, i)
	if err != nil || len(f.a) == 1 {
		return doc, err
	}
	path, err := parsedArg(f, 1, i, parseDefinitePath)
	if err == nil {
		err = doc.EachAt(path, func(_ value.JSONPlace, n value.JSONNode) { found = n })
	}
	return found, err
}

func jsonKeysRow(f *frame, i int) error {
	object, err := f.objectAt(i)
	if err != nil {
		return err
	}
	if !object.IsObject() {
		return f.setNull(i)
	}
	return f.putJSON(i, 0, func(w *value.JSONWriter) byte {
		return w.Array(object.Len(), func(k int) byte { return w.Text(object.Key(k)) })
	})
}

func jsonArrayRow(f *frame, i int) error {
	docs, err := f.jsonArgs(i)
	if err != nil {
		return err
	}
	return f.putJSONOfArgs(i, func(w *value.JSONWriter) byte {
		return w.Array(len(docs), func(k int) byte { return w.Copy(docs[k]) })
	})
}
