package storage

// PinCommitSource is the request source of a KvCheckTxnStatus that a committing transaction sends about itself. It pushes
// min_commit_ts like any other, and asks the leader to refuse the pushes of readers from then on.
const PinCommitSource = "internal_pin_commit"
