package peeruser

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"

	"golang.org/x/sys/unix"
)

// socketID, request and response are inet_diag_sockid, inet_diag_req_v2 and inet_diag_msg of sock_diag(7). Ports and addresses are
// in network byte order.
type (
	socketID struct {
		SourcePort, DestinationPort [2]byte
		Source, Destination         [16]byte
		Interface                   uint32
		Cookie                      [2]uint32
	}
	request struct {
		Header                          unix.NlMsghdr
		Family, Protocol, Extensions, _ uint8
		States                          uint32
		ID                              socketID
	}
	response struct {
		Header                        unix.NlMsghdr
		Family, State, Timer, Retries uint8
		ID                            socketID
		Expires, Received, Unsent     uint32
		UID, Inode                    uint32
	}
)

// noCookie matches any socket.
var noCookie = [2]uint32{^uint32(0), ^uint32(0)}

var errNoPeer = errors.New("no process of this machine has the other end of the connection")

// Of returns the user that has created the socket at remote, which is connected to local.
func Of(local, remote netip.AddrPort) (uid int, err error) {
	id := socketID{Cookie: noCookie}
	binary.BigEndian.PutUint16(id.SourcePort[:], remote.Port())
	binary.BigEndian.PutUint16(id.DestinationPort[:], local.Port())
	copy(id.Source[:], remote.Addr().Unmap().AsSlice())
	copy(id.Destination[:], local.Addr().Unmap().AsSlice())
	req := request{Family: unix.AF_INET6, Protocol: unix.IPPROTO_TCP, States: ^uint32(0), ID: id}
	if remote.Addr().Unmap().Is4() {
		req.Family = unix.AF_INET
	}
	req.Header = unix.NlMsghdr{Len: uint32(binary.Size(req)), Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST}
	socket, err := ask(req)
	if err != nil {
		return 0, fmt.Errorf("find the user at %s: %w", remote, err)
	}
	// The kernel reports user 0 for a socket that has been closed. Without a connected socket, it reports one that listens.
	if socket.Inode == 0 || socket.ID.DestinationPort != id.DestinationPort {
		return 0, errNoPeer
	}
	return int(socket.UID), nil
}

// ask looks up one socket. It does not block: the kernel responds before the request's system call returns.
func ask(req request) (socket response, err error) {
	message, err := binary.Append(nil, binary.NativeEndian, req)
	if err != nil {
		return socket, err
	}
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return socket, err
	}
	defer func() { err = errors.Join(err, unix.Close(fd)) }()
	if err := unix.Sendto(fd, message, 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}); err != nil {
		return socket, err
	}
	var answer [512]byte
	n, err := unix.Read(fd, answer[:])
	if err != nil {
		return socket, err
	}
	if _, err := binary.Decode(answer[:n], binary.NativeEndian, &socket); err != nil {
		return socket, err
	}
	if socket.Header.Type == unix.NLMSG_ERROR { // a negative errno follows the header, and then the request
		return socket, unix.Errno(-int32(binary.NativeEndian.Uint32(answer[unix.SizeofNlMsghdr:])))
	}
	return socket, nil
}
