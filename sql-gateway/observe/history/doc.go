// Package history keeps a week of a process's activity in local files.
//
//	statements, samples of sessions,          5 s frames ──► 1 min frames ──► 10 min frames
//	metrics and events ──► Recorder ──►       for 3 hours    for 2 days       for a week
//
// A Frame has everything about one window of time. Frames add up, so each tier is the sum of the one before it. The files are not
// in the cluster's storage: the history matters most when that cannot commit. Package diagnosis combines those of all processes.
//
// Callers that record only update memory. One goroutine closes windows, and another one writes them.
//
// Statements and plans are stored without their literals. The only value of a user in the history is Blocker.Row.
package history
