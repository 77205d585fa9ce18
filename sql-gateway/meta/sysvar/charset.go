package sysvar

import "github.com/scree-db/scree/sql-gateway/meta/schema"

// checkUTF8MB4Collation accepts the collations that TiDB or a MySQL version uses as the default for utf8mb4.
func checkUTF8MB4Collation(name, val string) (string, error) {
	switch val {
	case "utf8mb4_bin", "utf8mb4_general_ci", "utf8mb4_0900_ai_ci":
		return val, nil
	}
	if _, err := schema.CollationID(val); err != nil {
		return "", err
	}
	return "", errorf(codeUTF8MB4Collation,
		"Invalid default collation %s: utf8mb4_bin, utf8mb4_general_ci or utf8mb4_0900_ai_ci expected", val)
}

// codeUTF8MB4Collation is MySQL's error code for an invalid default_collation_for_utf8mb4.
const codeUTF8MB4Collation = 3721
