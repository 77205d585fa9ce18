package sysvar

import (
	"slices"
	"strings"
)

// defaultSwitches is optimizer_switch of MySQL 8.4. The planner obeys use_invisible_indexes. The other flags choose among MySQL's
// plans, which have the same results.
const defaultSwitches = "index_merge=on,index_merge_union=on,index_merge_sort_union=on,index_merge_intersection=on," +
	"engine_condition_pushdown=on,index_condition_pushdown=on,mrr=on,mrr_cost_based=on,block_nested_loop=on,batched_key_access=off," +
	"materialization=on,semijoin=on,loosescan=on,firstmatch=on,duplicateweedout=on,subquery_materialization_cost_based=on," +
	"use_index_extensions=on,condition_fanout_filter=on,derived_merge=on,use_invisible_indexes=off,skip_scan=on,hash_join=on," +
	"subquery_to_derived=off,prefer_ordering_index=on,hypergraph_optimizer=off,derived_condition_pushdown=on,hash_set_operations=on"

func mergeSwitches(current, val string) string { return current + "," + val }

// checkSwitches applies the items of val to the default flags, from left to right, and returns all flags.
func checkSwitches(name, val string) (string, error) {
	defaults := strings.Split(defaultSwitches, ",")
	flags := slices.Clone(defaults)
	for item := range strings.SplitSeq(strings.ToLower(val), ",") {
		flag, state, _ := strings.Cut(item, "=")
		at := slices.IndexFunc(defaults, func(d string) bool { return strings.HasPrefix(d, flag+"=") })
		switch {
		case item == "":
		case item == "default":
			copy(flags, defaults)
		case at >= 0 && state == "default":
			flags[at] = defaults[at]
		case at >= 0 && (state == "on" || state == "off"):
			flags[at] = item
		default:
			return "", WrongValue(name, item)
		}
	}
	return strings.Join(flags, ","), nil
}
