package dagjson

import (
	"reflect"
	"regexp"
	"testing"

	"github.com/gogo/protobuf/proto"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/assert"
)

// Marshal prints the name of any enum in a request, so Unmarshal has to know all of them.
func TestAllEnumsAreRegistered(t *testing.T) {
	enumTag, seen := regexp.MustCompile(`enum=([\w.]+)`), map[reflect.Type]bool{}
	var visit func(reflect.Type)
	visit = func(typ reflect.Type) {
		for typ.Kind() == reflect.Pointer || typ.Kind() == reflect.Slice {
			typ = typ.Elem()
		}
		if typ.Kind() != reflect.Struct || seen[typ] {
			return
		}
		seen[typ] = true
		for i := range typ.NumField() {
			field := typ.Field(i)
			if m := enumTag.FindStringSubmatch(field.Tag.Get("protobuf")); m != nil {
				assert.NotNil(t, proto.EnumValueMap(m[1]), m[1])
			}
			visit(field.Type)
		}
	}
	visit(reflect.TypeFor[tipb.DAGRequest]())
	visit(reflect.TypeFor[tipb.ColumnarIndexInfo_AnnQueryInfo]()) // behind the interface of a oneof
}
