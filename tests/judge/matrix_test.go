package judge

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

var placeholder = regexp.MustCompile(`\{[A-Za-z]\}`)

// allClasses lists every class of corner columns once.
const allClasses = "iunrdybsxDthezj"

// typeMatrix returns, for each argument of each template, one expression with a column of every class in that argument. The other
// arguments are columns of their declared classes. Templates that differ only in the class of the varied argument count once.
func (g *generator) typeMatrix(list []template) (out []string) {
	seen := map[string]bool{}
	for _, tm := range list {
		places := placeholder.FindAllStringIndex(tm.text, -1)
		if places == nil {
			out = append(out, tm.text)
		}
		for _, at := range places {
			before, after := tm.text[:at[0]], tm.text[at[1]:]
			if shape := before + "{}" + after; !seen[shape] {
				seen[shape] = true
				for _, class := range allClasses {
					out = append(out, g.withColumns(before+"{"+string(class)+"}"+after))
				}
			}
		}
	}
	return out
}

// withColumns replaces each placeholder by a column of its class.
func (g *generator) withColumns(text string) string {
	return placeholder.ReplaceAllStringFunc(text, func(p string) string {
		names := g.byClass[g.classOf(p[1:2])]
		return names[g.r.IntN(len(names))]
	})
}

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
	for _, tm := range templates {
		all = append(all, strings.ToLower(tm.text))
	}
	for _, names := range functionsWithoutTemplate {
		excluded = append(excluded, strings.Fields(names)...)
	}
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
	require.Empty(t, missing, "add templates to corpus_test.go")
}

// TestTypeMatrixCoversEveryClass checks that each argument meets each class.
func TestTypeMatrixCoversEveryClass(t *testing.T) {
	g := newGenerator(rand.New(rand.NewPCG(1, 1)))
	matrix := g.typeMatrix(family("s", `LEFT({s}, {n})`))
	for class, names := range g.byClass {
		for _, format := range []string{`^LEFT\((%s),`, `, (%s)\)$`} {
			call := re(strings.Replace(format, "%s", strings.Join(names, "|"), 1))
			require.True(t, slices.ContainsFunc(matrix, call.MatchString), "class %s in %s", class, format)
		}
	}
}
