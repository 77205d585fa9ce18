package reference

import (
	"go/ast"
	"go/types"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// metricRoles maps the packages that define metrics to the processes that serve them.
var metricRoles = map[string]string{
	"sql-gateway/observe/insight": "Gateway", "sql-gateway/sqlserver": "Gateway", "storage/kvclient": "Gateway",
	"coprocessor": "Store", "raftstore": "Store", "server/consistency": "Store", "server/kvservice": "Store",
	"server/node": "Store", "storage/txn": "Store", "storage/columnar/replicas": "Store",
	"server/pd":             "Placement driver",
	"server/stopcheck":      "Placement driver",
	"internal/clusterclock": "Every process",
	"internal/net/channel":  "Gateway and store",
}

var metricName = regexp.MustCompile(`^(scree|tidb|tikv|pd)_[a-z0-9_]+$`)

// TestReferenceMetrics reads the source, because a running process omits the metrics whose labels have no values yet.
func TestReferenceMetrics(t *testing.T) {
	rows := map[string][]string{}
	for _, file := range parseSources(t, "client_golang/prometheus", serverDirs...) {
		ast.PreorderStack(file.File, nil, func(n ast.Node, stack []ast.Node) bool {
			args := operands(n)
			for i, arg := range args {
				name, _ := stringLiteral(arg)
				if !metricName.MatchString(name) {
					continue
				}
				require.Contains(t, metricRoles, file.dir, "add the package of %s to metricRoles", name)
				require.Greater(t, len(args), i+1, "%s: want the help text after the name", name)
				help := messageOf(args[i+1])
				require.Contains(t, help, " ", "%s: want the help text after the name", name)
				role := metricRoles[file.dir]
				rows[role] = append(rows[role], Row(Code(name), List(metricLabels(file, n, stack[len(stack)-1])), Text(help)))
			}
			return true
		})
	}
	var b strings.Builder
	for _, role := range slices.Sorted(maps.Keys(rows)) {
		slices.Sort(rows[role])
		b.WriteString("## " + role + "\n\n" + Header("metric", "labels", "meaning") + strings.Join(rows[role], "") + "\n")
	}
	Check(t, "metrics.md", "metrics", b.String())
}

// metricLabels returns the labels of a definition: its arguments after name and help text, a []string in the enclosing call,
// or one in the local function that it calls.
func metricLabels(file sourceFile, definition, parent ast.Node) (labels []string) {
	if call, ok := parent.(*ast.CallExpr); ok {
		labels = stringSlices(call)
	} else {
		labels = stringSlices(definition)
	}
	call, ok := definition.(*ast.CallExpr)
	if !ok {
		return labels
	}
	for _, arg := range call.Args[2:] {
		if label, ok := stringLiteral(arg); ok {
			return append(labels, variadicLabels(file, call, label)...)
		}
	}
	if helper := localFunction(file, call); helper != nil {
		labels = append(labels, stringSlices(helper)...)
	}
	return labels
}

// variadicLabels returns the labels that a call passes as separate arguments. A helper with a parameter named label has only that
// one; its further arguments are values.
func variadicLabels(file sourceFile, call *ast.CallExpr, first string) (labels []string) {
	if helper := localFunction(file, call); helper != nil {
		for _, field := range helper.Type.Params.List {
			if slices.ContainsFunc(field.Names, func(name *ast.Ident) bool { return name.Name == "label" }) {
				return []string{first}
			}
		}
	}
	for _, arg := range call.Args[2:] {
		if label, ok := stringLiteral(arg); ok {
			labels = append(labels, label)
		}
	}
	return labels
}

// localFunction returns the function literal that the file assigns to the name that call uses, or nil.
func localFunction(file sourceFile, call *ast.CallExpr) *ast.FuncLit {
	for n := range ast.Preorder(file.File) {
		if assign, ok := n.(*ast.AssignStmt); ok && types.ExprString(assign.Lhs[0]) == types.ExprString(call.Fun) {
			function, _ := assign.Rhs[0].(*ast.FuncLit)
			return function
		}
	}
	return nil
}

// stringSlices returns the literal elements of all []string literals in root.
func stringSlices(root ast.Node) (elements []string) {
	for n := range ast.Preorder(root) {
		if slice, ok := n.(*ast.CompositeLit); ok && slice.Type != nil && types.ExprString(slice.Type) == "[]string" {
			for _, e := range slice.Elts {
				if s, ok := stringLiteral(e); ok {
					elements = append(elements, s)
				}
			}
		}
	}
	return elements
}
