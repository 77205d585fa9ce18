package judge

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	kernels "github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/tests/lib/sqlgen/corner"
)

// functionsWithoutTemplate are the functions of the planner whose results cannot be compared with MySQL's, by reason.
var functionsWithoutTemplate = map[string]string{
	"the result is random": "uuid uuid_short uuid_v4 uuid_v7 random_bytes",
	"MySQL 9.7 lacks the function": "md5 sha sha1 password uuid_version uuid_timestamp " +
		"tidb_parse_tso tidb_parse_tso_logical tidb_encode_sql_digest",
	"the result describes the implementation": "json_storage_size json_storage_free statement_digest statement_digest_text " +
		"load_file",
	"it takes vectors, for which testdata/sql/vectors.sql has MySQL's answers": "string_to_vector to_vector vector_to_string " +
		"from_vector vector_dim",
	"it is one of HeatWave, MariaDB or TiDB": "distance vector_distance vec_fromtext vec_totext vec_distance_euclidean " +
		"vec_distance_cosine vec_from_text vec_as_text vec_dims vec_l1_distance vec_l2_distance vec_l2_norm vec_cosine_distance " +
		"vec_negative_inner_product",
}

// spellings are the templates' names of functions that the parser renames.
var spellings = map[string]string{"insert_func": "insert(", "json_memberof": "member of("}

// TestEveryFunctionHasTemplate fails when a function is added to the planner without a template.
func TestEveryFunctionHasTemplate(t *testing.T) {
	var all, excluded []string
	for _, tm := range corner.Templates {
		all = append(all, strings.ToLower(tm.Text))
	}
	for _, names := range functionsWithoutTemplate {
		excluded = append(excluded, strings.Fields(names)...)
	}
	excluded = slices.AppendSeq(excluded, maps.Keys(kernels.SpatialFunctions())) // see shapeQueries
	text, names := strings.Join(all, "\n"), scalar.FunctionNames()
	require.Subset(t, names, excluded)
	var missing []string
	for _, name := range names {
		if strings.HasPrefix(name, "scree_") || slices.Contains(excluded, name) { // the former are internal to rewritten syntax
			continue
		}
		call, renamed := spellings[name]
		if !renamed {
			call = name + "("
		}
		if !regexp.MustCompile(`\b` + regexp.QuoteMeta(call)).MatchString(text) {
			missing = append(missing, name)
		}
	}
	require.Empty(t, missing, "add templates to tests/lib/sqlgen/corner")
}
