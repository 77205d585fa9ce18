package sysvar

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Check validates a value and returns it in canonical form. A number out of range is clamped to the nearest bound, and clipped is
// then true.
func (d *Definition) Check(val string) (out string, clipped bool, err error) {
	if out, clipped, err = d.checkType(val); err != nil {
		return "", false, err
	}
	switch {
	case d.Class == Limited:
		out, err = d.checkLimited(out)
	case d.validate != nil:
		out, err = d.validate(d.Name, out)
	}
	return out, clipped, err
}

// CheckChange is Check for an assignment to a variable that has the value current.
func (d *Definition) CheckChange(current, val string) (out string, clipped bool, err error) {
	if d.merge != nil {
		val = d.merge(current, val)
	}
	return d.Check(val)
}

// orMore, among the values of a Limited variable, stands for the numbers above its default.
const orMore = "more"

func (d *Definition) checkLimited(val string) (string, error) {
	if strings.EqualFold(val, d.Default) {
		return d.Default, nil
	}
	for _, other := range d.others {
		switch {
		case other == orMore:
			least, _ := strconv.ParseUint(d.Default, 10, 64) // TestClasses checks it
			if n, err := strconv.ParseUint(val, 10, 64); err == nil && n >= least {
				return strconv.FormatUint(n, 10), nil
			}
		case !strings.EqualFold(val, other):
		case isNumber(other):
			return d.Default, nil
		default:
			return other, nil
		}
	}
	return "", refuse(d.Name+" = "+val, fmt.Sprintf("want %s (%s)", d.supported(), d.reason))
}

// supported describes the values of a Limited variable.
func (d *Definition) supported() string {
	values := []string{cmp.Or(d.Default, "''")}
	for _, other := range d.others {
		if !isNumber(other) {
			values = append(values, other)
		}
	}
	return strings.Join(values, " or ")
}

// refuse returns error 1235 for a setting that MySQL or TiDB would obey.
func refuse(setting, advice string) error {
	return sqlerr.Newf(mysql.ErrNotSupportedYet, "%v: %s", sqlerr.NotSupported("%s", setting), advice)
}

// IsRefusal reports whether an error of Check is for a valid value that Scree does not support.
func IsRefusal(err error) bool {
	e, ok := errors.AsType[*sqlerr.Error](err)
	return ok && e.Code == mysql.ErrNotSupportedYet
}

func (d *Definition) checkType(val string) (out string, clipped bool, err error) {
	switch d.kind {
	case kindBool:
		out, err = d.checkBool(val)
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

func (d *Definition) checkBool(val string) (string, error) {
	switch strings.ToUpper(val) {
	case "ON", "1", "TRUE", "YES":
		return "ON", nil
	case "OFF", "0", "FALSE", "NO":
		return "OFF", nil
	}
	if d.Class != Obeyed { // the type was only inferred from the default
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

// checkDecimal clamps a number to [0, max]. The variables that no code reads have no known bounds.
func (d *Definition) checkDecimal(val string) (string, bool, error) {
	if d.Class != Obeyed {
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

// zero returns the variable's text for 0.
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

// WrongValue returns error 1231, ER_WRONG_VALUE_FOR_VAR.
func WrongValue(name string, val any) error {
	return sqlerr.New(mysql.ErrWrongValueForVar, name, fmt.Sprint(val))
}
