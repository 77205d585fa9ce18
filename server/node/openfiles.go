package node

import "syscall"

const (
	// tableFilesMin and tableFilesMax bound the number of SSTables that a data engine keeps open. A columnar scan checks every
	// overlapping SSTable for newer writes, and opening one takes longer than reading its rows from the columnar replica.
	tableFilesMin = 1000
	tableFilesMax = 1 << 16
	// tableFilesShare divides the process's open file limit, because a process may run several stores.
	tableFilesShare = 3
)

// tableFiles returns how many SSTables a store keeps open.
func tableFiles() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return tableFilesMin
	}
	return int(min(max(limit.Cur/tableFilesShare, tableFilesMin), tableFilesMax))
}
