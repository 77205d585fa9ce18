// Package raftstore replicates regions by raft. It moves bytes: it knows no rows and no transactions.
//
// A Store holds the peers of one node. It implements storage.Store for what lies above, and speaks to the peers on other
// stores through a Transport, to the placement driver through a Placement. It keeps its state in two engines: the raft
// log, synced, and the data, without write-ahead log.
//
//	s, err := raftstore.Open(cfg, deps)   // regions and logs from disk
//	err = s.Bootstrap(region)             // only the first store of a new cluster
//	err = s.Start()
//	defer s.Stop()
//	err = s.Write(ctx, storage.Region{ID: region.Id}, mods, storage.WriteOptions{})
//
// # The path of a write
//
//	Write -> mailbox of the region's write loop -> propose -> Ready of all touched regions
//	      -> one raft log batch, one sync          (appends to followers leave before it; the next batch gathers meanwhile)
//	      -> committed entries to the region's apply loop
//	      -> one engine batch: changes and applied index
//	      -> answer
//
// # Goroutines
//
// Each region belongs to one write loop and one apply loop, so peers need no mutex, and one sync serves every region that
// had work. Goroutines call each other through mailboxes (=>), and see each other's progress in the atomic fields of a peer.
//
//	callers       writer, reader, splitter, merger -> router    => write loop  proposals; reads that no lease covers
//	transport     router.Receive, snapshotter.ReceiveSnapshot   => write loop  raft messages, stored snapshots
//	placement     router.Operator                               => write loop  operators
//	keepTime                                                    => write loop  ticks
//	write loop    writeLoop.turn -> peer -> machines, raft      => transport   raft messages
//	                                                            => log starter => log syncer => write loop  batches of the log
//	                                                            => apply loop  committed entries, accepted snapshots
//	apply loop    applyLoop.turn -> applier -> engine           => callers     outcomes of proposals
//	                                                            => write loop  applied indexes, changes, new regions
//	housekeeper   splitter, merger, flusher                     => write loop  log truncation, region heartbeats
//	workers       size checks, installation of snapshots        => write loop  splits, installed snapshots
//
// A peer keeps its state in one state machine for each job, such as proposalQueue, readQueue and leaderTransfer; the type machines
// lists them. The write loop calls the peer for each event, the peer calls transitions, and passes their results to raft.
//
// Store delegates to parts with their own state, such as router, reader, writer, splitter and merger; its fields list them.
//
// # What holds
//
//   - A write is acknowledged when its entry is synced on a majority and applied here.
//   - Data, applied index and region descriptor move in one batch. A crash takes the data back to an earlier batch; the
//     log has all that came after, for it is cut only below what the data has flushed.
//   - An entry made for another epoch of its region is rejected when it is applied, by all replicas alike.
//   - A write to several regions (Store.SubmitWhole) is applied in all of them or in none. They must have the same leader store,
//     and their replicas on the same stores.
//   - A read sees all that was acknowledged before it: the view is taken while this leader cannot have been replaced (the
//     only voter; a lease), or after a quorum has confirmed it (read index).
//
// The commands in the log are described at the head of command.go, the local state in state.go.
package raftstore
