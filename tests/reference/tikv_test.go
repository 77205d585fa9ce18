package reference

import (
	"go/ast"
	"reflect"
	"strings"
	"testing"

	"github.com/pingcap/kvproto/pkg/debugpb"
	"github.com/pingcap/kvproto/pkg/import_sstpb"
	"github.com/pingcap/kvproto/pkg/keyspacepb"
	"github.com/pingcap/kvproto/pkg/meta_storagepb"
	"github.com/pingcap/kvproto/pkg/pdpb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"github.com/stretchr/testify/require"
)

// A call is unimplemented if the type that serves its service does not declare it.
func TestReferenceUnimplementedCalls(t *testing.T) {
	var sections []string
	for _, service := range []struct {
		name          string
		methods       reflect.Type
		dir, receiver string
	}{
		{"tikvpb.Tikv", reflect.TypeFor[tikvpb.TikvServer](), "server/kvservice", "Service"},
		{"import_sstpb.ImportSST", reflect.TypeFor[import_sstpb.ImportSSTServer](), "server/importer", "Service"},
		{"debugpb.Debug", reflect.TypeFor[debugpb.DebugServer](), "server/node", "debugService"},
		{"pdpb.PD", reflect.TypeFor[pdpb.PDServer](), "server/pd", "Service"},
		{"keyspacepb.Keyspace", reflect.TypeFor[keyspacepb.KeyspaceServer](), "server/pd", "keyspaceService"},
		{"meta_storagepb.MetaStorage", reflect.TypeFor[meta_storagepb.MetaStorageServer](), "server/pd", "metaService"},
	} {
		declared := methodsOf(t, service.dir, service.receiver)
		var missing []string
		for method := range service.methods.Methods() {
			if !declared[method.Name] {
				missing = append(missing, method.Name)
			}
		}
		require.Less(t, len(missing), service.methods.NumMethod(), "%s does not serve %s", service.receiver, service.name)
		if len(missing) > 0 {
			sections = append(sections, "### "+service.name+"\n\n"+List(missing))
		}
	}
	Check(t, "tikv-api.md", "unimplemented calls", strings.Join(sections, "\n\n"))
}

// methodsOf returns the names of the methods that the package in dir declares for a type.
func methodsOf(t *testing.T, dir, receiver string) map[string]bool {
	names := map[string]bool{}
	for _, file := range parseSources(t, receiver+") ", dir) {
		for _, decl := range file.Decls {
			f, ok := decl.(*ast.FuncDecl)
			if !ok || f.Recv == nil || file.dir != dir {
				continue
			}
			of := f.Recv.List[0].Type
			if pointer, ok := of.(*ast.StarExpr); ok {
				of = pointer.X
			}
			if name, ok := of.(*ast.Ident); ok && name.Name == receiver {
				names[f.Name.Name] = true
			}
		}
	}
	return names
}
