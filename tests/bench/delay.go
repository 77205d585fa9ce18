package main

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// With -delay, nodes listen on 127.0.0.1 and advertise proxyHost, where a proxy delays the bytes between them.
// Clients connect directly.
const proxyHost = "127.0.0.2"

// peerHost returns the host at which the nodes of a cluster reach each other.
func (o *oltpOptions) peerHost() string {
	if o.delay > 0 {
		return proxyHost
	}
	return "127.0.0.1"
}

// proxy forwards ports with half of -delay in each direction, until the process ends. It does nothing without that flag.
func (o *oltpOptions) proxy(ports ...int) error {
	if o.delay == 0 {
		return nil
	}
	for _, port := range ports {
		l, err := net.Listen("tcp", net.JoinHostPort(proxyHost, strconv.Itoa(port)))
		if err != nil {
			return fmt.Errorf("proxy for -delay: %w", err)
		}
		go acceptDelayed(l, port, o.delay/2)
	}
	return nil
}

func acceptDelayed(l net.Listener, port int, delay time.Duration) {
	// Galera dials the address that a peer's connection comes from.
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(proxyHost)}}
	for {
		near, err := l.Accept()
		if err != nil {
			log.Printf("proxy of port %d: %v", port, err)
			return
		}
		far, err := dialer.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
		if err != nil { // the node is not up yet, and its peer tries again
			near.Close()
			continue
		}
		go copyDelayed(far, near, delay)
		go copyDelayed(near, far, delay)
	}
}

// copyDelayed copies until either connection fails, and then closes to. The nodes notice and report a broken connection.
func copyDelayed(to io.WriteCloser, from io.Reader, delay time.Duration) {
	type packet struct {
		data []byte
		due  time.Time
	}
	packets := make(chan packet, 1024)
	go func() {
		defer close(packets)
		for buf := make([]byte, 64<<10); ; {
			n, err := from.Read(buf)
			if err != nil {
				return
			}
			packets <- packet{append([]byte(nil), buf[:n]...), time.Now().Add(delay)}
		}
	}()
	defer to.Close()
	for p := range packets {
		sleepUntil(p.due)
		if _, err := to.Write(p.data); err != nil {
			to.Close() // ends the other direction, which closes from
		}
	}
}

// sleepUntil is precise where time.Sleep is not: an idle Go process rounds up to a millisecond.
func sleepUntil(due time.Time) {
	for left := time.Until(due); left > 0; left = time.Until(due) {
		if err := unix.Nanosleep(new(unix.NsecToTimespec(int64(left))), nil); err != nil && !errors.Is(err, unix.EINTR) {
			log.Fatalf("nanosleep: %v", err)
		}
	}
}
