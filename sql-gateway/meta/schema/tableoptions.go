package schema

import (
	"fmt"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// CodeNoEffect is the warning for settings that are accepted and change nothing: TiDB's ErrSettingNoopVariable.
const CodeNoEffect = 8144

// refusedOptions are options of tables that promise something which users would rely on.
var refusedOptions = map[ast.TableOptionType]string{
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

// idleOptions are those that change nothing here, and that somebody may have counted on.
var idleOptions = map[ast.TableOptionType]string{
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

// otherOption deals with an option that the table does not keep. What is in neither list says how an engine of MySQL's stores rows, such as
// ENGINE, ROW_FORMAT or KEY_BLOCK_SIZE: there is one way here.
func (b *tableBuilder) otherOption(o *ast.TableOption) error {
	if ok, err := b.ttlOption(o); ok {
		return err
	}
	if o.Tp == ast.TableOptionPlacementPolicy {
		b.Table.Placement = PolicyOption(o.StrValue)
		return nil
	}
	if name, refused := refusedOptions[o.Tp]; refused {
		return NotSupported("%s", name)
	}
	if o.Tp == ast.TableOptionEncryption && o.StrValue != "N" && o.StrValue != "n" {
		return NotSupported("ENCRYPTION")
	}
	if name, idle := idleOptions[o.Tp]; idle {
		b.Warnings = append(b.Warnings, Warning{Code: CodeNoEffect, Message: fmt.Sprintf("table option %s has no effect in Scree", name)})
	}
	return nil
}
