package judge

import (
	"encoding/binary"
	"errors"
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
	return onWire(func(v corner.Value, _ *protocol.Field) any { return argument(v) }, "?", "peers")
}

// asDeclared passes a whole number as Node's mysql2 does: as an integer if the server declares one, and otherwise as a DOUBLE.
func asDeclared(v corner.Value, declared *protocol.Field) any {
	n := must(strconv.ParseInt(v.Text, 10, 64))
	if declared.Type == protocol.MYSQL_TYPE_LONGLONG && (n >= 0 || declared.Flag&protocol.UNSIGNED_FLAG == 0) {
		return n
	}
	return float64(n)
}

func asBlob(v corner.Value, _ *protocol.Field) any { return textWithType(protocol.MYSQL_TYPE_BLOB)(v) }

// onWire evaluates calls of operand over the tables in from. Each parameter in these is the argument, which may depend on the
// server's declaration of the parameter.
func onWire(argument func(corner.Value, *protocol.Field) any, operand, from string) func(*observer, []corner.Call) []evaluation {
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
			text := "SELECT " + observed(c.With(operand)) + " FROM " + from
			out, err := executeOnWire(conn, text, func(declared *protocol.Field) any { return argument(c.Argument, declared) })
			if _, refused := errors.AsType[*protocol.MyError](err); refused {
				return evaluation{Failed: true}
			}
			require.NoError(o.t, err, "%s: %s", o.name, text)
			return out
		})
	}
}

func executeOnWire(conn *wireclient.Conn, text string, argument func(declared *protocol.Field) any) (_ evaluation, err error) {
	stmt, err := conn.Prepare(text)
	if err != nil {
		return evaluation{}, err
	}
	defer func() { err = errors.Join(err, stmt.Close()) }()
	var args []any
	for _, declared := range must(stmt.GetParamFields()) {
		args = append(args, argument(declared))
	}
	result, err := stmt.Execute(args...)
	if err != nil {
		return evaluation{}, err
	}
	defer result.Close()
	return evaluationOf(result.Resultset), nil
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
