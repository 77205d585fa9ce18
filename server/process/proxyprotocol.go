package process

import (
	"fmt"
	"net/netip"
	"strings"
)

// proxyProtocolConfig is the [proxy-protocol] section, as in TiDB.
type proxyProtocolConfig struct {
	// Networks has the addresses and networks that may send a PROXY header to the MySQL port, separated by commas.
	Networks string `toml:"networks"`
}

// networks parses Networks.
func (c proxyProtocolConfig) networks() (list []netip.Prefix, err error) {
	for _, text := range strings.Fields(strings.ReplaceAll(c.Networks, ",", " ")) {
		network, err := netip.ParsePrefix(text)
		if addr, notAddr := netip.ParseAddr(text); notAddr == nil {
			network, err = addr.Unmap().Prefix(addr.Unmap().BitLen())
		}
		if err != nil || network.Addr().Is4In6() {
			return nil, fmt.Errorf("invalid proxy-protocol.networks %q: want an address or a network, such as 10.0.0.5 or 10.0.1.0/24", text)
		}
		list = append(list, network)
	}
	return list, nil
}
