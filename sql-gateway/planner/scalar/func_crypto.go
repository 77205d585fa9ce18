package scalar

import (
	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// cryptoFunctions returns the encryption, UUID and digest functions, and BENCHMARK.
func cryptoFunctions() map[string]fnDef {
	return map[string]fnDef{
		"aes_encrypt": {"ss?ssss", aes(expr.SigAESEncrypt, lenEncrypted)},
		"aes_decrypt": {"ss?ssss", aes(expr.SigAESDecrypt, lenInBytes)},
		"uuid_to_bin": withOption(fixed("s?b", expr.SigUUIDToBin, binaryOf(16))),
		"bin_to_uuid": withOption(fnDef{"s?b", func(b *Builder, name string, a []*Expr) (*Expr, error) {
			return b.Call(expr.SigBinToUUID, name, StringType(36, b.CollationOf(FromUUID).Type), a...)
		}}),
		"uuid_short": {"", func(b *Builder, name string, a []*Expr) (*Expr, error) {
			return b.volatileCall(expr.SigUUIDShort, name, UintType())
		}},
		"uuid_v4": uuidFunc(tipb.ScalarFuncSig_UUIDv4), "uuid_v7": uuidFunc(tipb.ScalarFuncSig_UUIDv7),
		"benchmark": {"ix", func(b *Builder, name string, a []*Expr) (*Expr, error) {
			return b.volatileCall(expr.SigBenchmark, name, IntType(), a...)
		}},
		"tidb_encode_sql_digest": {"s", ofConstantTexts(func(b *Builder, texts []string) (*Expr, error) {
			_, digest := parser.NormalizeDigest(texts[0])
			return b.TextConst(digest.String()), nil
		})},
		"statement_digest":      {"s", statementDigest(func(_, digest string) string { return digest })},
		"statement_digest_text": {"s", statementDigest(func(text, _ string) string { return text })},
	}
}

// uuidFunc defines a function without arguments that returns a new UUID on every evaluation.
func uuidFunc(sig tipb.ScalarFuncSig) fnDef {
	return fnDef{"", func(b *Builder, name string, a []*Expr) (*Expr, error) {
		return b.volatileCall(sig, name, StringType(36, b.CollationOf(FromServerFunction).Type))
	}}
}

// aes builds an AES call. It passes the session's block_encryption_mode as the first argument.
func aes(sig tipb.ScalarFuncSig, length func([]*Expr) int) makeFn {
	return func(b *Builder, name string, a []*Expr) (*Expr, error) {
		mode := "aes-128-ecb"
		if b.Ctx.Vars != nil {
			if set, ok := b.Ctx.Vars.SysVar("block_encryption_mode", false); ok {
				mode = set
			}
		}
		return b.Call(sig, name, BinaryType(length(a)), append([]*Expr{b.TextConst(mode)}, a...)...)
	}
}

// statementDigest builds a digest function. The digest is computed during planning because only the gateway has the SQL parser, so
// the argument must be constant.
func statementDigest(pick func(text, digest string) string) makeFn {
	return ofConstantTexts(func(b *Builder, texts []string) (*Expr, error) {
		if _, err := new(dialect.Parser).Parse(texts[0]); err != nil {
			return nil, &sqlerr.Error{Code: 3676, Message: "Could not parse argument to digest function: \"" + err.Error() + "\"."}
		}
		text, digest := parser.NormalizeDigest(texts[0])
		return b.TextConst(pick(text, digest.String())), nil
	})
}

// constantTextMax bounds the arguments of ofConstantTexts. The parser needs 200 times as much memory.
const constantTextMax = 1 << 20

// ofConstantTexts builds a function that is computed during planning, where neither KILL nor the memory limit applies.
func ofConstantTexts(compute func(b *Builder, texts []string) (*Expr, error)) makeFn {
	return func(b *Builder, name string, args []*Expr) (*Expr, error) {
		texts := make([]string, len(args))
		for i, a := range args {
			switch {
			case a.IsNull():
				return NullConst(), nil
			case !a.IsConst():
				return nil, sqlerr.NotSupported("%s() of a column", name)
			}
			if texts[i] = ConstText(a); len(texts[i]) > constantTextMax {
				return nil, sqlerr.NotSupported("%s() of more than %d bytes", name, constantTextMax)
			}
		}
		return compute(b, texts)
	}
}
