package account

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/pingcap/tidb/pkg/parser/auth"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// HashPassword returns the hash that a plugin stores for a password, or "" for an empty password.
func HashPassword(plugin, password string) string {
	switch {
	case password == "":
		return ""
	case plugin == mysql.AuthNativePassword:
		return auth.EncodePassword(password)
	default:
		return auth.NewHashPassword(password, mysql.AuthCachingSha2Password)
	}
}

// matches reports whether hash is a hash of password.
func matches(hash, password string) bool {
	if strings.HasPrefix(hash, "*") {
		return auth.EncodePassword(password) == hash
	}
	ok, err := auth.CheckHashingPassword([]byte(hash), password, mysql.AuthCachingSha2Password)
	return err == nil && ok
}

// checkHash rejects a hash that does not have the plugin's format.
func checkHash(plugin, hash string) error {
	ok := hash == ""
	switch plugin {
	case mysql.AuthNativePassword:
		_, err := auth.DecodePassword(hash)
		ok = ok || len(hash) == 41 && hash[0] == '*' && err == nil
	case mysql.AuthCachingSha2Password:
		ok = ok || len(hash) == 70 && strings.HasPrefix(hash, "$A$")
	}
	if !ok {
		return sqlerr.Errorf(mysql.ErrPasswordFormat, "The password hash doesn't have the expected format.")
	}
	return nil
}

func checkPlugin(plugin string) error {
	if plugin != mysql.AuthNativePassword && plugin != mysql.AuthCachingSha2Password {
		return mysql.NewErr(mysql.ErrPluginIsNotLoaded, plugin)
	}
	return nil
}

// PasswordRules holds the validate_password.* variables.
type PasswordRules struct {
	Enabled       bool
	CheckUserName bool
	// Policy is LOW, MEDIUM or STRONG. LOW does not check character classes or the dictionary.
	Policy                          string
	Length                          int64
	MixedCase, Numbers, SpecialChar int64
	Dictionary                      []string // words that STRONG forbids
}

// Strength implements VALIDATE_PASSWORD_STRENGTH. It returns 0 to 100, depending on the strictest policy that the password passes.
func (r *PasswordRules) Strength(user, password string) int64 {
	if !r.Enabled || len([]rune(password)) < 4 {
		return 0
	}
	strength := int64(25)
	for _, policy := range []string{"LOW", "MEDIUM", "STRONG"} {
		rules := *r
		if rules.Policy = policy; rules.Check(user, password) != nil {
			break
		}
		strength += 25
	}
	return strength
}

// Check returns an error if a password violates the rules.
func (r *PasswordRules) Check(user, password string) error {
	if !r.Enabled {
		return nil
	}
	reject := func(reason string) error {
		return sqlerr.Errorf(mysql.ErrNotValidPassword, "Your password does not satisfy the current policy requirements (%s)", reason)
	}
	if r.CheckUserName && user != "" && (strings.EqualFold(password, user) || strings.EqualFold(password, reversed(user))) {
		return reject("Password Cannot Be the Same With User Name")
	}
	if int64(len([]rune(password))) < r.Length {
		return reject(fmt.Sprintf("Require Password Length: %d", r.Length))
	}
	if r.Policy == "LOW" || r.Policy == "0" {
		return nil
	}
	var upper, lower, digits, special int64
	for _, c := range password {
		switch {
		case unicode.IsUpper(c):
			upper++
		case unicode.IsLower(c):
			lower++
		case unicode.IsDigit(c):
			digits++
		default:
			special++
		}
	}
	switch {
	case lower < r.MixedCase:
		return reject(fmt.Sprintf("Require Password Lowercase Count: %d", r.MixedCase))
	case upper < r.MixedCase:
		return reject(fmt.Sprintf("Require Password Uppercase Count: %d", r.MixedCase))
	case digits < r.Numbers:
		return reject(fmt.Sprintf("Require Password Digit Count: %d", r.Numbers))
	case special < r.SpecialChar:
		return reject(fmt.Sprintf("Require Password Non-alphanumeric Count: %d", r.SpecialChar))
	}
	if r.Policy == "STRONG" || r.Policy == "2" {
		for _, word := range r.Dictionary {
			if word = strings.TrimSpace(word); len(word) >= 4 && strings.Contains(strings.ToLower(password), strings.ToLower(word)) {
				return reject("Password contains word in the dictionary")
			}
		}
	}
	return nil
}

func reversed(s string) string {
	r := []rune(s)
	for i, j := 0, len(r)-1; i < j; i, j = i+1, j-1 {
		r[i], r[j] = r[j], r[i]
	}
	return string(r)
}

// reuseLimits returns the account's effective password history length and reuse interval in days.
func (a *Account) reuseLimits(c *Context) (history, days int64) {
	history, days = c.History, c.ReuseDays
	if a.History != nil {
		history = *a.History
	}
	if a.ReuseDays != nil {
		days = *a.ReuseDays
	}
	return history, days
}

// setPassword changes the password, unless it violates the password rules or the reuse limits.
func (a *Account) setPassword(c *Context, password string) error {
	if err := c.Rules.Check(a.User, password); err != nil {
		return err
	}
	history, days := a.reuseLimits(c)
	since := c.Now.AddDate(0, 0, -int(days)).Unix()
	recent := a.Old
	if a.Hash != "" {
		recent = append([]OldPassword{{a.Hash, c.Now.Unix()}}, recent...)
	}
	for i, old := range recent { // most recent first
		if password != "" && (int64(i) < history || days > 0 && old.Until >= since) && matches(old.Hash, password) {
			return sqlerr.Errorf(codePasswordReused,
				"Cannot use these credentials for '%s@%s' because they contradict the password history policy", a.User, a.Host)
		}
	}
	a.setHash(c, HashPassword(a.Plugin, password))
	return nil
}

// setHash changes the password hash. If a reuse limit applies, it adds the previous hash to the history.
func (a *Account) setHash(c *Context, hash string) {
	if history, days := a.reuseLimits(c); a.Hash != "" && (history > 0 || days > 0) {
		a.Old = append([]OldPassword{{a.Hash, c.Now.Unix()}}, a.Old...)
		a.Old = a.Old[:min(len(a.Old), oldPasswordsMax)]
	}
	a.Hash, a.Changed, a.Expired = hash, c.Now.Unix(), false
}

// oldPasswordsMax is the maximum length of an account's password history.
const oldPasswordsMax = 100
