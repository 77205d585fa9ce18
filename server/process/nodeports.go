package process

import (
	"errors"
	"fmt"
	"net"

	"github.com/scree-db/scree/server/node"
)

// checkNodePorts fails if a port is in use that a node opens after its placement driver has joined. A node that exits by then
// leaves a dead member behind, which can cost the others their majority.
func (c *Config) checkNodePorts() error {
	standard := node.DefaultPorts(0)
	ports := []int{standard.Store, standard.StoreStatus}
	if c.Storage.sql() {
		ports = append(ports, MySQLPort, gatewayStatusPort, consolePort)
		if c.FlightSQL {
			ports = append(ports, flightSQLPort)
		}
	}
	var errs []error
	for _, port := range ports {
		l, err := net.Listen("tcp", c.addr(port))
		if err == nil {
			err = l.Close()
		}
		errs = append(errs, err)
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("node: %w", err)
	}
	return nil
}
