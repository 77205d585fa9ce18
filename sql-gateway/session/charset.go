package session

import (
	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// The gateway uses UTF-8 internally. Text is converted only when it is received from or sent to a client that uses another
// character set.

// useHandshakeCharset applies the character set from the client's handshake, like SET NAMES. If that character set is not valid for
// clients, the server's default stays in effect.
func (s *Session) useHandshakeCharset() {
	if s.conn == nil {
		return
	}
	co, ok := value.CollationByID(int32(s.conn.Collation()))
	if !ok || !charset.Find(co.Charset).ForClients() {
		return
	}
	for _, name := range []string{"character_set_client", "character_set_results", "character_set_connection"} {
		s.vars.Set(name, co.Charset)
	}
	s.vars.Set("collation_connection", co.Name)
}

// charsetCache caches the lookups for the session's character set variables, which every statement needs.
type charsetCache struct {
	client              string
	clientSet           *charset.Charset
	results, connection string
	collation           uint16 // 0 if nothing is cached for results and connection
}

// VectorsAsText implements wire.Session.
func (s *Session) VectorsAsText() bool { return s.vars.At(sysvar.ScreeVectorsAsText).On }

// ResultCollation implements wire.Session.
func (s *Session) ResultCollation() uint16 {
	results, name := s.vars.At(sysvar.CharacterSetResults).Text, s.vars.At(sysvar.CollationConnection).Text
	if results == "" {
		return 0
	}
	if k := &s.charsets; k.collation != 0 && k.results == results && k.connection == name {
		return k.collation
	}
	if connection, err := value.CollationByName(name); err == nil && connection.Charset == results {
		s.charsets.results, s.charsets.connection, s.charsets.collation = results, name, uint16(connection.ID)
		return uint16(connection.ID)
	}
	co, err := schema.DefaultCollation(results, s.vars.Text)
	if err != nil {
		return 0
	}
	return uint16(co.ID)
}

// clientCharset returns the client's character set, or nil if its text needs no conversion to UTF-8.
func (s *Session) clientCharset() *charset.Charset {
	name := s.vars.At(sysvar.CharacterSetClient).Text
	if s.charsets.client != name {
		s.charsets.client, s.charsets.clientSet = name, charset.Find(name)
		if set := s.charsets.clientSet; set != nil && set.Native() {
			s.charsets.clientSet = nil
		}
	}
	return s.charsets.clientSet
}

// fromClient converts statement text from the client's character set to UTF-8.
func (s *Session) fromClient(text string) string {
	if set := s.clientCharset(); set != nil {
		return dialect.Decode(text, set, s.parser.mode)
	}
	return text
}

// checkDecodable refuses a statement whose literals MySQL would read in another encoding than its names. It does if only one of
// the client's and the connection's character sets is binary, and the other is not UTF-8.
func (s *Session) checkDecodable(text, connection string) error {
	client := s.vars.At(sysvar.CharacterSetClient).Text
	if (client == "binary") == (connection == "binary") || isUTF8(client) || isUTF8(connection) || syntax.IsASCII(text) {
		return nil
	}
	return sqlerr.NotSupported("non-ASCII text with character_set_client = %s, character_set_connection = %s", client, connection)
}

// paramsFromClient converts the text parameters of a prepared statement to UTF-8, in place. Their types get the character set of
// the statement, in which a binary column stores them. Those of a binary client are bytes.
func (p *prepared) paramsFromClient(params []wire.Param) {
	set, client, collation := p.s.clientCharset(), p.s.vars.At(sysvar.CharacterSetClient).Text, p.kept.key.collation
	if set == nil && isUTF8(client) && isUTF8(collation) {
		return
	}
	for i, param := range params {
		if param.Value.Kind() != datum.Bytes || param.Type.Tp != column.TypeVarString || param.Type.Charset == "binary" {
			continue
		}
		if client == "binary" {
			params[i].Type = scalar.BinaryType(len(param.Value.Bytes()))
			continue
		}
		if set != nil {
			text, _ := set.AppendDecoded(nil, param.Value.Bytes())
			param.Value = datum.NewBytes(text)
		}
		params[i] = inCharsetOf(collation, param)
	}
}

// inCharsetOf gives a text parameter the character set of a collation, if that has all its characters.
func inCharsetOf(collation string, p wire.Param) wire.Param {
	if p.Value.Kind() != datum.Bytes || !schema.HasCollation(p.Type) {
		return p
	}
	co, err := value.CollationByName(collation)
	if err != nil || co.Charset == "binary" || co.Charset == p.Type.Charset || !charset.Find(co.Charset).Has(p.Value.Bytes()) {
		return p
	}
	ft := *p.Type
	ft.Charset, ft.Collate = co.Charset, co.FieldTypeID()
	return wire.Param{Value: p.Value, Type: &ft}
}

// nameFromClient converts an identifier from the client's character set to UTF-8.
func (s *Session) nameFromClient(name string) string {
	if set := s.clientCharset(); set != nil {
		text, _ := set.AppendDecoded(nil, []byte(name))
		return string(text)
	}
	return name
}

// statementText returns a variable as the text of a statement. A binary connection takes its bytes.
func (s *Session) statementText(v userVar) string {
	text := v.val.AppendText(nil, v.ft)
	if s.vars.At(sysvar.CollationConnection).Text == "binary" {
		if set := charset.Find(v.ft.GetCharset()); set != nil && !set.Native() {
			text, _ = set.AppendEncoded(nil, text)
		}
	}
	return string(text)
}
