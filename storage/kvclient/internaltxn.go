package kvclient

// InternalTxn is a Txn with the methods that only the SQL gateway needs. It is no part of the API: any release may change
// or remove them.
type InternalTxn struct{ *Txn }

// Internal is for the SQL gateway. Other programs must not call it.
func (t *Txn) Internal() InternalTxn { return InternalTxn{t} }
