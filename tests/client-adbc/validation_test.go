package adbc_test

import (
	"context"
	"errors"
	"maps"
	"testing"

	"github.com/apache/arrow-adbc/go/adbc"
	"github.com/apache/arrow-adbc/go/adbc/driver/flightsql"
	"github.com/apache/arrow-adbc/go/adbc/validation"
	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/memory"
	"github.com/stretchr/testify/suite"
)

// TestValidation runs ADBC's own conformance suite.
func TestValidation(t *testing.T) {
	q := &quirks{options: start(t)}
	q.admin = connect(t, q.options)
	t.Run("database", func(t *testing.T) { suite.Run(t, &validation.DatabaseTests{Quirks: q}) })
	t.Run("connection", func(t *testing.T) { suite.Run(t, &validation.ConnectionTests{Quirks: q}) })
	t.Run("statement", func(t *testing.T) { suite.Run(t, &statementTests{validation.StatementTests{Quirks: q}}) })
}

type statementTests struct{ validation.StatementTests }

// TestSQLPrepareSelectParams replaces the test of a query with several rows of parameters, which Scree does not support.
func (s *statementTests) TestSQLPrepareSelectParams() {
	statement, err := s.Cnxn.NewStatement()
	s.Require().NoError(err)
	defer validation.CheckedClose(s.T(), statement)
	s.Require().NoError(statement.SetSqlQuery("SELECT ?"))
	s.Require().NoError(statement.Prepare(s.T().Context()))
	s.Require().NoError(statement.Bind(s.T().Context(), batch(s.T(), `[{"a": 1}, {"a": 2}]`, integer)))
	_, _, err = statement.ExecuteQuery(s.T().Context())
	requireStatus(s.T(), adbc.StatusNotImplemented, err)
}

// quirks describes Scree to the suite.
type quirks struct {
	options map[string]string
	admin   *conn
}

func (q *quirks) SetupDriver(*testing.T) adbc.Driver        { return flightsql.NewDriver(q.Alloc()) }
func (q *quirks) TearDownDriver(*testing.T, adbc.Driver)    {}
func (q *quirks) DatabaseOptions() map[string]string        { return maps.Clone(q.options) }
func (*quirks) BindParameter(int) string                    { return "?" }
func (*quirks) SupportsConcurrentStatements() bool          { return true }
func (*quirks) SupportsCurrentCatalogSchema() bool          { return true }
func (*quirks) SupportsGetSetOptions() bool                 { return true }
func (*quirks) SupportsExecuteSchema() bool                 { return true }
func (*quirks) SupportsPartitionedData() bool               { return true }
func (*quirks) SupportsStatistics() bool                    { return false } // Flight SQL has none
func (*quirks) SupportsTransactions() bool                  { return true }
func (*quirks) SupportsGetParameterSchema() bool            { return true }
func (*quirks) SupportsDynamicParameterBinding() bool       { return true }
func (*quirks) SupportsErrorIngestIncompatibleSchema() bool { return true }
func (*quirks) Catalog() string                             { return "def" }
func (*quirks) DBSchema() string                            { return "test" }
func (*quirks) Alloc() memory.Allocator                     { return memory.DefaultAllocator }

// SupportsBulkIngest is false as in the driver's own tests, because the driver cannot pass that part of the suite: it keeps the
// ingested rows bound to the statement, and reports no SQLSTATE. testIngestion covers the modes.
func (*quirks) SupportsBulkIngest(string) bool { return false }

func (q *quirks) GetMetadata(code adbc.InfoCode) any {
	switch code {
	case adbc.InfoDriverName:
		return "ADBC Flight SQL Driver - Go"
	case adbc.InfoDriverVersion:
		return "(unknown or development build)"
	case adbc.InfoDriverArrowVersion:
		return "v" + arrow.PkgVersion
	case adbc.InfoDriverADBCVersion:
		return adbc.AdbcVersion1_1_0
	case adbc.InfoVendorName:
		return "Scree"
	case adbc.InfoVendorVersion:
		return q.admin.query("SELECT VERSION()")
	case adbc.InfoVendorArrowVersion:
		return "17.0.0"
	}
	return nil
}

func (q *quirks) CreateSampleTable(name string, rows arrow.RecordBatch) error {
	_, err := q.admin.ingest(name, adbc.OptionValueIngestModeReplace, rows)
	return err
}

func (*quirks) SampleTableSchemaMetadata(string, arrow.DataType) arrow.Metadata {
	return arrow.Metadata{}
}

func (*quirks) DropTable(c adbc.Connection, name string) error {
	s, err := c.NewStatement()
	if err != nil {
		return err
	}
	if err = s.SetSqlQuery("DROP TABLE IF EXISTS " + name); err == nil {
		_, err = s.ExecuteUpdate(context.Background())
	}
	return errors.Join(err, s.Close())
}
