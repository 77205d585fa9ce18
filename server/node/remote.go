package node

import (
	"google.golang.org/grpc"

	"github.com/scree-db/scree/server/flight"
	"github.com/scree-db/scree/server/importer"
	"github.com/scree-db/scree/storage/kvclient"
)

// remote is a store in another process, which streams the rows of DAG requests over Arrow Flight.
type remote struct {
	kvclient.Remote
	*flight.Client
	flight.Exchanger
	rowImporter
}

// InProcess reports that the store is not in the caller's process.
func (remote) InProcess() bool { return false }

func newRemote(conn *grpc.ClientConn) remote {
	c := flight.NewClient(conn)
	return remote{kvclient.NewRemote(conn), c, flight.NewExchanger(c), importer.NewClient(conn)}
}
