//go:build !linux

package process

func shortenTimeSlices() {}
