package flightsql

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/apache/arrow/go/v17/arrow/flight"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql"
	"github.com/apache/arrow/go/v17/arrow/flight/flightsql/schema_ref"
)

// Values of Flight SQL's enumerations.
const (
	caseInsensitive = 1
	nullsAtStart    = 2 // in ascending order
	repeatableRead  = 3
)

// sqlInfo returns the values that GetSqlInfo reports.
func (s *Service) sqlInfo() map[flightsql.SqlInfo]any {
	return map[flightsql.SqlInfo]any{
		flightsql.SqlInfoFlightSqlServerName:                        "Scree",
		flightsql.SqlInfoFlightSqlServerVersion:                     s.gateway.Version(),
		flightsql.SqlInfoFlightSqlServerArrowVersion:                arrow.PkgVersion,
		flightsql.SqlInfoFlightSqlServerReadOnly:                    false,
		flightsql.SqlInfoFlightSqlServerSql:                         true,
		flightsql.SqlInfoFlightSqlServerSubstrait:                   false,
		flightsql.SqlInfoFlightSqlServerTransaction:                 int32(flightsql.SqlTransactionTransaction),
		flightsql.SqlInfoFlightSqlServerCancel:                      false,
		flightsql.SqlInfoFlightSqlServerBulkIngestion:               true,
		flightsql.SqlInfoFlightSqlServerIngestTransactionsSupported: true,
		flightsql.SqlInfoDDLCatalog:                                 false,
		flightsql.SqlInfoDDLSchema:                                  true,
		flightsql.SqlInfoDDLTable:                                   true,
		flightsql.SqlInfoIdentifierCase:                             int64(caseInsensitive),
		flightsql.SqlInfoIdentifierQuoteChar:                        "`",
		flightsql.SqlInfoQuotedIdentifierCase:                       int64(caseInsensitive),
		flightsql.SqlInfoNullOrdering:                               int64(nullsAtStart),
		flightsql.SqlInfoSearchStringEscape:                         `\`,
		flightsql.SqlInfoSchemaTerm:                                 "database",
		flightsql.SqlInfoCatalogTerm:                                "catalog",
		flightsql.SqlInfoProcedureTerm:                              "procedure",
		flightsql.SqlInfoTransactionsSupported:                      true,
		flightsql.SqlInfoDefaultTransactionIsolation:                int64(repeatableRead),
		flightsql.SqlInfoDataDefinitionCausesTransactionCommit:      true,
		flightsql.SqlInfoSelectForUpdateSupported:                   true,
		flightsql.SqlInfoStoredProceduresSupported:                  true,
		flightsql.SqlInfoCorrelatedSubqueriesSupported:              true,
	}
}

func (s *Service) registerInfo() error {
	var errs []error
	for id, value := range s.sqlInfo() {
		errs = append(errs, s.RegisterSqlInfo(id, value))
	}
	return errors.Join(errs...)
}

// knownInfo is a GetSqlInfo request restricted to known ids. One unknown id would fail the whole request.
type knownInfo struct{ ids []uint32 }

// GetInfo implements flightsql.GetSqlInfo.
func (k knownInfo) GetInfo() []uint32 { return k.ids }

// DoGetSqlInfo implements flightsql.Server.
func (s *Service) DoGetSqlInfo(ctx context.Context, q flightsql.GetSqlInfo) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	known, info := knownInfo{}, s.sqlInfo()
	for _, id := range q.GetInfo() {
		if _, ok := info[flightsql.SqlInfo(id)]; ok {
			known.ids = append(known.ids, id)
		}
	}
	if len(known.ids) == 0 && len(q.GetInfo()) > 0 {
		return singleRecord(schema_ref.SqlInfo, func(func([]string) error) error { return nil })
	}
	return s.BaseServer.DoGetSqlInfo(ctx, known)
}

// dataType describes an SQL type in the terms of ODBC and JDBC.
type dataType struct {
	name    string
	code    int32 // from java.sql.Types
	size    string
	prefix  string // the literal prefix and suffix
	sub     string // the datetime subcode
	numeric bool
}

// dataTypes is sorted by code.
var dataTypes = []dataType{
	{name: "BIT", code: -7, size: "64", numeric: true},
	{name: "TINYINT", code: -6, size: "3", numeric: true},
	{name: "BIGINT", code: -5, size: "19", numeric: true},
	{name: "LONGBLOB", code: -4, size: "2147483647", prefix: "'"},
	{name: "VARBINARY", code: -3, size: "65535", prefix: "'"},
	{name: "BINARY", code: -2, size: "255", prefix: "'"},
	{name: "LONGTEXT", code: -1, size: "2147483647", prefix: "'"},
	{name: "CHAR", code: 1, size: "255", prefix: "'"},
	{name: "DECIMAL", code: 3, size: "65", numeric: true},
	{name: "INT", code: 4, size: "10", numeric: true},
	{name: "SMALLINT", code: 5, size: "5", numeric: true},
	{name: "FLOAT", code: 7, size: "7", numeric: true},
	{name: "DOUBLE", code: 8, size: "15", numeric: true},
	{name: "VARCHAR", code: 12, size: "16383", prefix: "'"},
	{name: "DATE", code: 91, size: "10", prefix: "'", sub: "1"},
	{name: "TIME", code: 92, size: "15", prefix: "'", sub: "2"},
	{name: "DATETIME", code: 93, size: "26", prefix: "'", sub: "3"},
}

// GetFlightInfoXdbcTypeInfo implements flightsql.Server.
func (s *Service) GetFlightInfoXdbcTypeInfo(
	_ context.Context, _ flightsql.GetXdbcTypeInfo, d *flight.FlightDescriptor,
) (*flight.FlightInfo, error) {
	return metadataInfo(d, schema_ref.XdbcTypeInfo)
}

// DoGetXdbcTypeInfo implements flightsql.Server.
func (s *Service) DoGetXdbcTypeInfo(
	_ context.Context, q flightsql.GetXdbcTypeInfo,
) (*arrow.Schema, <-chan flight.StreamChunk, error) {
	return singleRecord(schema_ref.XdbcTypeInfo, func(add func([]string) error) error {
		wanted := slices.DeleteFunc(slices.Clone(dataTypes), func(t dataType) bool {
			return q.GetDataType() != nil && *q.GetDataType() != t.code
		})
		for _, t := range wanted {
			if err := add(t.row()); err != nil {
				return err
			}
		}
		return nil
	})
}

// row returns the type as a row of schema_ref.XdbcTypeInfo.
func (t dataType) row() []string {
	const null, nullable, searchable = array.NullValueStr, "1", "3"
	or := func(text string) string {
		if text == "" {
			return null
		}
		return text
	}
	radix, unsigned, code := null, null, strconv.Itoa(int(t.code))
	if t.numeric {
		radix, unsigned = "10", "false"
	}
	return []string{
		t.name, code, t.size, or(t.prefix), or(t.prefix), null, nullable, "false", searchable,
		unsigned, "false", null, t.name, null, null, code, or(t.sub), radix, null,
	}
}
