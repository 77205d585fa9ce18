package schema

import (
	"fmt"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// CodeNoEffect is the warning code for settings that are accepted but have no effect: TiDB's ErrSettingNoopVariable.
const CodeNoEffect = 8144

// unsupportedOptions are rejected rather than ignored, because users would rely on their behaviour.
var unsupportedOptions = map[ast.TableOptionType]string{
	ast.TableOptionAffinity:                 "AFFINITY",
	ast.TableOptionConnection:               "CONNECTION",
	ast.TableOptionPassword:                 "PASSWORD",
	ast.TableOptionSecondaryEngine:          "SECONDARY_ENGINE",
	ast.TableOptionSequence:                 "SEQUENCE",
	ast.TableOptionUnion:                    "UNION",
	ast.TableOptionInsertMethod:             "INSERT_METHOD",
	ast.TableOptionEngineAttribute:          "ENGINE_ATTRIBUTE",
	ast.TableOptionSecondaryEngineAttribute: "SECONDARY_ENGINE_ATTRIBUTE",
}

// ignoredOptions have no effect in Scree. They raise a warning, because users may expect one.
var ignoredOptions = map[ast.TableOptionType]string{
	ast.TableOptionAutoIdCache:     "AUTO_ID_CACHE",
	ast.TableOptionCompression:     "COMPRESSION",
	ast.TableOptionDataDirectory:   "DATA DIRECTORY",
	ast.TableOptionIndexDirectory:  "INDEX DIRECTORY",
	ast.TableOptionNodegroup:       "NODEGROUP",
	ast.TableOptionPreSplitRegion:  "PRE_SPLIT_REGIONS",
	ast.TableOptionShardRowID:      "SHARD_ROW_ID_BITS",
	ast.TableOptionStatsBuckets:    "STATS_BUCKETS",
	ast.TableOptionStatsColList:    "STATS_COL_LIST",
	ast.TableOptionStatsColsChoice: "STATS_COL_CHOICE",
	ast.TableOptionStatsSampleRate: "STATS_SAMPLE_RATE",
	ast.TableOptionStatsTopN:       "STATS_TOPN",
	ast.TableOptionTablespace:      "TABLESPACE",
}

// otherOption handles the table options that options does not. Options in neither map, such as ROW_FORMAT and
// KEY_BLOCK_SIZE, configure MySQL's storage engines. They are only recorded, because Scree has a single storage format.
func (b *tableBuilder) otherOption(o *ast.TableOption) error {
	b.Table.Storage.set(o)
	if ok, err := b.ttlOption(o); ok {
		return err
	}
	if o.Tp == ast.TableOptionPlacementPolicy {
		b.Table.Placement = PolicyOption(o.StrValue)
		return nil
	}
	if name, unsupported := unsupportedOptions[o.Tp]; unsupported {
		return NotSupported("%s", name)
	}
	if o.Tp == ast.TableOptionEncryption && o.StrValue != "N" && o.StrValue != "n" {
		return NotSupported("ENCRYPTION")
	}
	if name, ignored := ignoredOptions[o.Tp]; ignored {
		b.Warnings = append(b.Warnings, Warning{Code: CodeNoEffect, Message: fmt.Sprintf("table option %s has no effect in Scree", name)})
	}
	return nil
}
