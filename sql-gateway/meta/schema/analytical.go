package schema

import (
	"strings"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/agg"
)

// BuiltinPrefix turns the name of an analytical function into one that no stored function hides.
const BuiltinPrefix = "scree_builtin_"

// AnalyticalAggregate looks up an aggregate function that MySQL lacks by its lower-case name, which may have BuiltinPrefix. The
// parser takes all but APPROX_PERCENTILE for scalar functions.
func AnalyticalAggregate(name string) (tp tipb.ExprType, ok bool) {
	tp, ok = analyticalAggregates[strings.TrimPrefix(name, BuiltinPrefix)]
	return tp, ok
}

var analyticalAggregates = map[string]tipb.ExprType{
	"median": agg.TypePercentileCont, "percentile_cont": agg.TypePercentileCont, "quantile_cont": agg.TypePercentileCont,
	"percentile_disc": agg.TypePercentileDisc, "quantile_disc": agg.TypePercentileDisc,
	"approx_percentile": agg.TypeApproxPercentile, "approx_quantile": agg.TypeApproxPercentile,

	"corr": agg.TypeCorr, "covar_pop": agg.TypeCovarPop, "covar_samp": agg.TypeCovarSamp, "regr_count": tipb.ExprType_Count,
	"regr_avgx": agg.TypeRegrAvgX, "regr_avgy": agg.TypeRegrAvgY, "regr_intercept": agg.TypeRegrIntercept,
	"regr_r2": agg.TypeRegrR2, "regr_slope": agg.TypeRegrSlope,
	"regr_sxx": agg.TypeRegrSXX, "regr_sxy": agg.TypeRegrSXY, "regr_syy": agg.TypeRegrSYY,

	"max_by": agg.TypeMaxBy, "arg_max": agg.TypeMaxBy, "min_by": agg.TypeMinBy, "arg_min": agg.TypeMinBy,
}
