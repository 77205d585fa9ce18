// Package admission makes the statements of a gateway wait while it lacks the resources for them. A statement passes three queues:
//
//	queue    limits                                            applies to
//	Packets  the memory of commands, and of what they become   large commands, before they are read
//	Slots    the number of running statements                  statements that read or write rows, and commits
//	Queue    the memory of operators                           statements that read much
//
// A Connection holds what one session has of the first two, and a Ticket what one statement has of the third. If the clients of an
// account time out in the first two or on row locks, RetryBudgets also delays their next logins.
//
// The queues cannot deadlock. A statement that waits for a lock, for its client or in a queue gives up its slot at once. It loses
// its reservations of memory within a second, and whoever holds a lock is then admitted however much memory is in use.
package admission
