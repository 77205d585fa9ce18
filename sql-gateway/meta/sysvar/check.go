package sysvar

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Check brings a value into the variable's form, or refuses it. Numbers out of range come to the nearest bound: clipped.
func (d *Definition) Check(val string) (out string, clipped bool, err error) {
	if out, clipped, err = d.checkForm(val); err != nil || d.meaning == nil {
		return out, clipped, err
	}
	final, err := d.meaning(d.Name, out)
	if err != nil {
		return out, clipped, err
	}
	return final, clipped, nil
}

func (d *Definition) checkForm(val string) (out string, clipped bool, err error) {
	switch d.kind {
	case kindSwitch:
		out, err = d.checkSwitch(val)
		return out, false, err
	case kindInt:
		return d.checkInt(val)
	case kindDecimal:
		return d.checkDecimal(val)
	case kindDuration:
		return d.checkDuration(val)
	case kindOneOf:
		for i, o := range d.oneOf {
			if strings.EqualFold(o, val) || val == strconv.Itoa(i) {
				return o, false, nil
			}
		}
		return "", false, WrongValue(d.Name, val)
	default:
		return val, false, nil
	}
}

func (d *Definition) checkSwitch(val string) (string, error) {
	switch strings.ToUpper(val) {
	case "ON", "1", "TRUE", "YES":
		return "ON", nil
	case "OFF", "0", "FALSE", "NO":
		return "OFF", nil
	}
	if d.noEffect { // the form is a guess
		return val, nil
	}
	return "", WrongValue(d.Name, val)
}

func (d *Definition) checkInt(val string) (string, bool, error) {
	switch strings.ToUpper(val) {
	case "ON", "TRUE":
		val = "1"
	case "OFF", "FALSE":
		val = "0"
	case "18446744073709551615":
		return strconv.FormatInt(d.max, 10), false, nil
	}
	n, err := strconv.ParseInt(val, 10, 64)
	if err != nil {
		f, ferr := strconv.ParseFloat(val, 64)
		if ferr != nil {
			return "", false, sqlerr.New(mysql.ErrWrongTypeForVar, d.Name)
		}
		n = int64(f)
	}
	in := min(max(n, d.min), d.max)
	return strconv.FormatInt(in, 10), in != n, nil
}

// checkDecimal knows no bounds of variables without effect.
func (d *Definition) checkDecimal(val string) (string, bool, error) {
	if d.noEffect {
		return val, false, nil
	}
	v, err := strconv.ParseFloat(val, 64)
	if err != nil || math.IsNaN(v) {
		return "", false, sqlerr.New(mysql.ErrWrongTypeForVar, d.Name)
	}
	in := min(max(v, 0), float64(d.max))
	if in == 0 {
		return d.zero(), in != v, nil
	}
	return strconv.FormatFloat(in, 'f', 6, 64), in != v, nil
}

// zero is how the variable shows 0.
func (d *Definition) zero() string {
	if d.Default == "0" {
		return "0"
	}
	return "0.000000"
}

func isNumber(val string) bool {
	_, err := strconv.ParseFloat(val, 64)
	return err == nil
}

func (d *Definition) checkDuration(val string) (string, bool, error) {
	t, err := time.ParseDuration(val)
	if err != nil {
		return "", false, sqlerr.New(mysql.ErrWrongTypeForVar, d.Name)
	}
	in := min(max(t, time.Duration(d.min)), time.Duration(d.max))
	return in.String(), in != t, nil
}

// WrongValue is error 1231.
func WrongValue(name string, val any) error {
	return sqlerr.New(mysql.ErrWrongValueForVar, name, fmt.Sprint(val))
}

// errorf makes an error with a text of its own.
func errorf(code uint16, format string, args ...any) error {
	return &sqlerr.Error{Code: code, Message: fmt.Sprintf(format, args...)}
}
