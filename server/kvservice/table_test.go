package kvservice

import (
	"context"
	"reflect"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/pingcap/kvproto/pkg/tikvpb"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// The methods of tikvpb.Tikv that have no command: streaming methods, methods that stores do not implement, and TiFlash's methods.
var (
	streams       = []string{"BatchCommands", "CoprocessorStream", "Raft", "BatchRaft", "Snapshot"}
	unimplemented = []string{
		"KvImport", "KvGC", "BatchCoprocessor", "DelegateCoprocessor", "TabletSnapshot", "Compact", "GetLockWaitHistory",
	}
	tiflashOnly = []string{
		"DispatchMPPTask", "CancelMPPTask", "EstablishMPPConnection", "IsAlive", "ReportMPPTaskStatus",
		"GetEstimateTiCICount", "TryAddLock", "TryMarkDelete", "EstablishDisaggTask", "CancelDisaggTask",
		"FetchDisaggPages", "GetDisaggConfig",
	}
)

// Every unary method of tikvpb.Tikv has a table entry with matching types, and is dispatched through it.
func TestEveryMethodHasAnEntry(t *testing.T) {
	others := make(map[string]bool)
	for _, list := range [][]string{streams, unimplemented, tiflashOnly} {
		for _, name := range list {
			others[name] = true
		}
	}
	entries := make(map[string]*command)
	for _, c := range commands {
		require.NotContains(t, entries, c.method)
		entries[c.method] = c
	}
	delete(entries, emptyCommand.method)
	s := &Service{d: Deps{ClusterID: 1}}
	for m := range reflect.TypeFor[tikvpb.TikvServer]().Methods() {
		c := entries[m.Name]
		if others[m.Name] {
			require.Nil(t, c, m.Name)
			continue
		}
		require.NotNil(t, c, "%s has no entry", m.Name)
		delete(entries, m.Name)
		require.Equal(t, []reflect.Type{m.Type.In(1), m.Type.Out(0)}, []reflect.Type{c.request, c.response}, m.Name)
		req := reflect.New(c.request.Elem())
		// a request with the wrong cluster ID is rejected during dispatch
		if field := req.Elem().FieldByName("Context"); field.IsValid() {
			field.Set(reflect.ValueOf(&kvrpcpb.Context{ClusterId: 2}))
			out := reflect.ValueOf(s).MethodByName(m.Name).Call([]reflect.Value{reflect.ValueOf(context.Background()), req})
			err, _ := out[1].Interface().(error)
			require.Equal(t, codes.InvalidArgument, status.Code(err), m.Name)
		}
	}
	require.Empty(t, entries)
}

// Every command that can occur in a batch is dispatched through its entry, except those that stores do not implement.
func TestEveryBatchCommandHasAnEntry(t *testing.T) {
	for _, w := range (*tikvpb.BatchCommandsRequest_Request)(nil).XXX_OneofWrappers() {
		form, ok := batchForms[reflect.TypeOf(w)]
		switch w.(type) {
		case *tikvpb.BatchCommandsRequest_Request_Import, *tikvpb.BatchCommandsRequest_Request_GC:
			require.False(t, ok)
			continue
		}
		require.True(t, ok, "%T", w)
		require.Equal(t, form.command.response, form.response.Field(0).Type)
	}
}
