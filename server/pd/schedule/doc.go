// Package schedule decides where the replicas and leaders of regions go, and which regions are split or merged. Each checker
// inspects a cluster.View and the running operators, and returns an operator for one region. The Scheduler tracks the operator
// until it finishes. The package has no clock, randomness or locks of its own, so the same sequence of views leads to the same
// decisions.
package schedule
