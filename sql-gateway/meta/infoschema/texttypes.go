package infoschema

import (
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// The columns below are compared as MySQL's are. An entry is the name of a column in upper case, which applies to
// information_schema and mysql, or DATABASE.TABLE.COLUMN or DATABASE.COLUMN.
var (
	// objectNames distinguish accents but not case, and sort an underscore before letters. MySQL has utf8mb3_tolower_ci for them
	// with lower_case_table_names = 2. The nearest collation here is utf8mb4_0900_as_ci.
	objectNames = slices.Concat(schemaColumns, strings.Fields(`COLUMN_NAME CONSTRAINT_NAME EVENT_OBJECT_TABLE INDEX_NAME
		PARTITION_NAME REFERENCED_COLUMN_NAME REFERENCED_TABLE_NAME REFERENCED_TABLE_SCHEMA SUBPARTITION_NAME TABLE_NAME
		UNIQUE_CONSTRAINT_NAME UNIQUE_CONSTRAINT_SCHEMA VIEW_NAME VIEW_SCHEMA`))
	// exactWords are utf8mb3_bin, so that beside a column of a user's table, that column's collation applies.
	exactWords = strings.Fields(`CONSTRAINT_TYPE DATA_TYPE DEFAULT_ROLE_USER DEFINER ENFORCED EXTERNAL_LANGUAGE FROM_USER
		GEOMETRY_TYPE_NAME mysql.GRANTOR INDEX_TYPE PARAMETER_MODE SQL_MODE TO_USER information_schema.EVENTS.STATUS
		information_schema.EVENTS.TIME_ZONE information_schema.VIEWS.SECURITY_TYPE information_schema.USER_ATTRIBUTES.USER
		information_schema.ROLE_COLUMN_GRANTS.GRANTEE information_schema.ROLE_ROUTINE_GRANTS.GRANTEE
		information_schema.ROLE_TABLE_GRANTS.GRANTEE mysql.USER mysql.PLUGIN mysql.AUTHENTICATION_STRING
		performance_schema.accounts.USER performance_schema.users.USER performance_schema.ATTR_NAME`)
	// exactTexts are utf8mb4_bin, because they may have supplementary characters.
	exactTexts = strings.Fields(`ACTION_STATEMENT ATTRIBUTE CHECK_CLAUSE COLUMN_COMMENT COLUMN_DEFAULT COLUMN_TYPE DTD_IDENTIFIER
		EVENT_COMMENT EVENT_DEFINITION EXPRESSION GENERATION_EXPRESSION INDEX_COMMENT PARTITION_COMMENT PARTITION_DESCRIPTION
		PARTITION_EXPRESSION ROUTINE_COMMENT ROUTINE_DEFINITION SUBPARTITION_EXPRESSION VIEW_DEFINITION
		information_schema.ST_SPATIAL_REFERENCE_SYSTEMS.DEFINITION information_schema.ST_SPATIAL_REFERENCE_SYSTEMS.DESCRIPTION
		performance_schema.ATTR_VALUE`)
	// exactEnums are ENUM columns in utf8mb3_bin, with their members.
	exactEnums = map[string]string{
		"ACTION_TIMING": "BEFORE,AFTER", "CHECK_OPTION": "NONE,LOCAL,CASCADED", "COLUMN_KEY": ",PRI,UNI,MUL",
		"DEFAULT_ENCRYPTION": "NO,YES", "DELETE_RULE": referentialRules, "UPDATE_RULE": referentialRules,
		"EVENT_MANIPULATION": "INSERT,UPDATE,DELETE", "IS_UPDATABLE": "NO,YES", "MATCH_OPTION": "NONE,PARTIAL,FULL",
		"PAD_ATTRIBUTE": "PAD SPACE,NO PAD", "RESOURCE_GROUP_TYPE": "SYSTEM,USER", "ROUTINE_TYPE": "FUNCTION,PROCEDURE",
		"SQL_DATA_ACCESS": "CONTAINS SQL,NO SQL,READS SQL DATA,MODIFIES SQL DATA", "TABLE_TYPE": "BASE TABLE,VIEW,SYSTEM VIEW",

		"information_schema.ROUTINES.SECURITY_TYPE": "DEFAULT,INVOKER,DEFINER",
		"information_schema.TABLES.ROW_FORMAT":      "Fixed,Dynamic,Compressed,Redundant,Compact,Paged",
		"information_schema.EVENTS.INTERVAL_FIELD": "YEAR,QUARTER,MONTH,DAY,HOUR,MINUTE,WEEK,SECOND,MICROSECOND,YEAR_MONTH," +
			"DAY_HOUR,DAY_MINUTE,DAY_SECOND,HOUR_MINUTE,HOUR_SECOND,MINUTE_SECOND,DAY_MICROSECOND,HOUR_MICROSECOND," +
			"MINUTE_MICROSECOND,SECOND_MICROSECOND",
	}
)

const referentialRules = "NO ACTION,RESTRICT,CASCADE,SET NULL,SET DEFAULT"

// The IDs of utf8mb4_0900_as_ci, utf8mb3_bin and utf8mb4_bin in a field type.
const objectName, exactWord, exactText = -305, -83, -46

// refineTexts gives the listed columns of a new system table their types.
func refineTexts(t *schema.Table) {
	if t.View != nil {
		return
	}
	for _, c := range t.Columns {
		name := strings.ToUpper(c.Name)
		keys := []string{t.DB + "." + t.Name + "." + name, t.DB + "." + name}
		if t.DB == Name || t.DB == SystemName {
			keys = append(keys, name)
		}
		c.Type = refinedType(c.Type, keys)
	}
}

// refinedType returns the type that replaces ft for a column that is listed under one of keys, and otherwise ft.
func refinedType(ft *tipb.FieldType, keys []string) *tipb.FieldType {
	if ft.Collate != caseless {
		return ft
	}
	for _, key := range keys {
		switch members := exactEnums[key]; {
		case slices.Contains(objectNames, key):
			return recollated(ft, "utf8mb4", objectName)
		case members != "":
			word := recollated(ft, "utf8", exactWord)
			word.Tp, word.Elems = column.TypeEnum, strings.Split(members, ",")
			return word
		case slices.Contains(exactWords, key):
			return recollated(ft, "utf8", exactWord)
		case slices.Contains(exactTexts, key):
			return ExactText(ft)
		}
	}
	return ft
}

func recollated(ft *tipb.FieldType, charset string, collation int32) *tipb.FieldType {
	return &tipb.FieldType{Tp: ft.Tp, Flen: ft.Flen, Decimal: ft.Decimal, Charset: charset, Collate: collation}
}

// ExactText returns a text type like ft that distinguishes case, and holds all characters.
func ExactText(ft *tipb.FieldType) *tipb.FieldType { return recollated(ft, "utf8mb4", exactText) }
