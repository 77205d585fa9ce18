package judge

import (
	"encoding/binary"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	wireclient "github.com/go-mysql-org/go-mysql/client"
	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqlgen/corner"
)

// asWireType passes the argument with a type of the binary protocol that database/sql's driver never sends.
func asWireType(argument func(corner.Value) protocol.TypedBytes) func(*observer, []corner.Call) []evaluation {
	return onWire(argument, "?", "peers")
}

// onWire evaluates calls of operand over the tables in from. Each parameter in these is the argument.
func onWire(argument func(corner.Value) protocol.TypedBytes, operand, from string) func(*observer, []corner.Call) []evaluation {
	return func(o *observer, calls []corner.Call) []evaluation {
		config, err := mysql.ParseDSN(o.dsn)
		require.NoError(o.t, err)
		conn, err := wireclient.Connect(config.Addr, config.User, config.Passwd, sourcesDatabase())
		require.NoError(o.t, err)
		defer conn.Close()
		for _, setting := range sourcesSettings {
			_, err := conn.Execute(setting)
			require.NoError(o.t, err)
		}
		return each(calls, func(_ int, c corner.Call) evaluation {
			v, text := argument(c.Argument), "SELECT "+observed(c.With(operand))+" FROM "+from
			result, err := conn.Execute(text, slices.Repeat([]any{v}, strings.Count(text, "?"))...)
			if _, refused := errors.AsType[*protocol.MyError](err); refused {
				return evaluation{Failed: true}
			}
			require.NoError(o.t, err, "%s: %s", o.name, text)
			defer result.Close()
			return evaluationOf(result.Resultset)
		})
	}
}

// evaluationOf reads the row of a statement that returns the columns of observed.
func evaluationOf(r *protocol.Resultset) evaluation {
	out := evaluation{Type: fieldClass(r.Fields[0]), Coercibility: int(must(r.GetInt(0, 2)))}
	out.Collation = strings.Clone(must(r.GetString(0, 1))) // the client reuses its buffer
	if !must(r.IsNull(0, 0)) {
		out.Value = strconv.QuoteToASCII(must(r.GetString(0, 0)))
	}
	return out.normalized()
}

// fieldClass is typeClass for a column definition of the protocol.
func fieldClass(f *protocol.Field) string {
	const binaryCollation = 63
	switch f.Type {
	case protocol.MYSQL_TYPE_TINY, protocol.MYSQL_TYPE_SHORT, protocol.MYSQL_TYPE_INT24, protocol.MYSQL_TYPE_LONG,
		protocol.MYSQL_TYPE_LONGLONG, protocol.MYSQL_TYPE_YEAR, protocol.MYSQL_TYPE_BIT:
		return "integer"
	case protocol.MYSQL_TYPE_NEWDECIMAL:
		return "decimal"
	case protocol.MYSQL_TYPE_FLOAT, protocol.MYSQL_TYPE_DOUBLE:
		return "real"
	case protocol.MYSQL_TYPE_DATE:
		return "date"
	case protocol.MYSQL_TYPE_DATETIME, protocol.MYSQL_TYPE_TIMESTAMP:
		return "datetime"
	case protocol.MYSQL_TYPE_TIME:
		return "time"
	case protocol.MYSQL_TYPE_JSON:
		return "json"
	case protocol.MYSQL_TYPE_NULL:
		return "null"
	}
	if f.Charset == binaryCollation {
		return "bytes"
	}
	return "text"
}

// textWithType sends the text of a value with a type whose binary form is text.
func textWithType(tp byte) func(corner.Value) protocol.TypedBytes {
	return func(v corner.Value) protocol.TypedBytes { return protocol.TypedBytes{Type: tp, Bytes: []byte(v.Text)} }
}

// packedTime returns the binary form of a DATE, DATETIME or TIME. TypedBytes adds the length.
func packedTime(v corner.Value) protocol.TypedBytes {
	keyword, text, _ := strings.Cut(strings.TrimSuffix(v.Literal, "'"), "'")
	layouts := map[string]string{"DATE": time.DateOnly, "TIMESTAMP": time.DateTime, "TIME": time.TimeOnly}
	t := must(time.Parse(layouts[keyword], text))
	date := append(binary.LittleEndian.AppendUint16(nil, uint16(t.Year())), byte(t.Month()), byte(t.Day()))
	clock := []byte{byte(t.Hour()), byte(t.Minute()), byte(t.Second())}
	switch keyword {
	case "DATE":
		return protocol.TypedBytes{Type: protocol.MYSQL_TYPE_DATE, Bytes: date}
	case "TIME":
		signAndDays := []byte{0, 0, 0, 0, 0}
		return protocol.TypedBytes{Type: protocol.MYSQL_TYPE_TIME, Bytes: append(signAndDays, clock...)}
	}
	return protocol.TypedBytes{Type: protocol.MYSQL_TYPE_DATETIME, Bytes: append(date, clock...)}
}
