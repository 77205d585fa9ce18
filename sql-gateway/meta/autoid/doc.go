// Package autoid allocates AUTO_INCREMENT values and hidden row ids.
//
// Each table has two counters in the meta key space. A counter holds the first value that no gateway has reserved. An Allocator
// reserves a range by advancing the counter in a transaction, and then serves values from memory until the range is used up.
// Values are therefore unique in the cluster, but increase only within one gateway, and a crash leaves a gap. With
// Allocator.Ordered, AUTO_INCREMENT values increase in the whole cluster (ordered.go).
//
// When ALTER TABLE resets an AUTO_INCREMENT counter, it increments schema.Table.AutoIncEra. An Allocator discards a range of
// another era.
package autoid
