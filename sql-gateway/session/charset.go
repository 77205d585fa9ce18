package session

import (
	"github.com/scree-db/scree/codec/charset"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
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

// paramsFromClient converts the text parameters of a prepared statement to UTF-8, in place. Their types get the connection's
// character set, in which a binary column stores them.
func (s *Session) paramsFromClient(params []wire.Param) {
	set := s.clientCharset()
	if set == nil {
		return
	}
	co, err := value.CollationByName(s.vars.At(sysvar.CollationConnection).Text)
	if err != nil {
		return
	}
	for i, p := range params {
		if p.Value.Kind() == datum.Bytes && p.Type.Tp == column.TypeVarString && p.Type.Charset != "binary" {
			text, _ := set.AppendDecoded(nil, p.Value.Bytes())
			ft := *p.Type
			ft.Charset, ft.Collate = co.Charset, co.FieldTypeID()
			params[i] = wire.Param{Value: datum.NewBytes(text), Type: &ft}
		}
	}
}

// nameFromClient converts an identifier from the client's character set to UTF-8.
func (s *Session) nameFromClient(name string) string {
	if set := s.clientCharset(); set != nil {
		text, _ := set.AppendDecoded(nil, []byte(name))
		return string(text)
	}
	return name
}
