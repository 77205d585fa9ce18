package wire

import (
	"context"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
)

// refreshOptions are the FLUSH options for the bits of COM_REFRESH, from the lowest. Like hosts, tables and threads have no cache.
var refreshOptions = []string{"PRIVILEGES", "LOGS", "HOSTS", "HOSTS", "STATUS", "HOSTS"}

// refresh runs COM_REFRESH as the equivalent FLUSH. The two highest bits would reset the replica and delete the binary log.
func (c *Conn) refresh(ctx context.Context, arg []byte) error {
	if len(arg) == 0 {
		return mysql.NewErr(mysql.ErrMalformedPacket)
	}
	if arg[0]>>len(refreshOptions) != 0 {
		return mysql.NewErr(mysql.ErrNotSupportedYet, "COM_REFRESH with REFRESH_REPLICA or REFRESH_SOURCE")
	}
	options := []string{"HOSTS"} // so that the privilege is checked without any bit
	for bit, option := range refreshOptions {
		if arg[0]&(1<<bit) != 0 {
			options = append(options, option)
		}
	}
	return c.query(ctx, "FLUSH "+strings.Join(options, ", "))
}
