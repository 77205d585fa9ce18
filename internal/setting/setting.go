// Package setting defines the documents of online configuration, which clients, the placement driver and processes exchange.
//
// The placement driver stores a list of Overrides for the cluster. Each process applies those that concern it over its file and
// flags, and reports the result as Items. Package server/process defines the keys and their valid values.
package setting

import "slices"

// The types of instances, under TiDB's names.
const (
	PD      = "pd"
	Store   = "tikv"
	Gateway = "tidb"
)

// Override sets a configuration key for all instances of a type, or for one of them.
type Override struct {
	Type string `json:"type"`
	// Instance is the instance's address, as in information_schema.CLUSTER_INFO. It is empty for all instances of the type.
	Instance string `json:"instance,omitempty"`
	Name     string `json:"name"`
	// Value is written as in the configuration file, without quotes. In a change, nil removes the override.
	Value *string `json:"value"`
}

// Overrides are in the order in which they were made. A later one takes precedence.
type Overrides []Override

// With returns the overrides after a change. A change for a whole type also replaces the key's overrides for its instances.
func (list Overrides) With(change Override) Overrides {
	out := slices.DeleteFunc(slices.Clone(list), func(o Override) bool {
		return o.Type == change.Type && o.Name == change.Name && (change.Instance == "" || o.Instance == change.Instance)
	})
	if change.Value != nil {
		out = append(out, change)
	}
	return out
}

// The sources of an Item's value.
const (
	FromFile        = "file" // the file, a flag or the default
	FromOverride    = "online"
	FromEnvironment = "environment"
)

// Item is the value of a key that is in force in a process.
type Item struct {
	Name   string `json:"name"`
	Value  string `json:"value"`
	Source string `json:"source"`
	// Dynamic indicates that the key can be changed without a restart.
	Dynamic bool `json:"dynamic"`
	// Problem explains why an override of the key is not in force.
	Problem string `json:"problem,omitempty"`
}
