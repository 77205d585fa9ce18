package program

import (
	"testing"

	tidb "github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/types"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
)

// Read ends a stored program after its body, regardless of the semicolons inside it.
func TestReadFindsEndOfBody(t *testing.T) {
	for text, rest := range map[string]string{
		"create procedure p() select 1; select 2":                                             "select 2",
		"create procedure p() begin select 1; select 2; end; select 3":                        "select 3",
		"create procedure p(a int) if a then select ';'; end if; drop procedure p":            "drop procedure p",
		"create trigger tr before insert on t for each row x: loop leave x; end loop; commit": "commit",
		"create function f() returns int return case when 1 then 2 else 3 end; select f()":    "select f()",
		"create definer=`a`@`%` function d.f(x decimal(10,2)) returns varchar(10) charset utf8mb4 " +
			"begin return x; end": "",
		"/*!50003 CREATE*/ /*!50017 DEFINER=`root`@`localhost`*/ " +
			"/*!50003 TRIGGER `tr` AFTER UPDATE ON `t` FOR EACH ROW BEGIN\nSET @a = 1; -- ; end\nEND */;": "",
		"create event e on schedule every 1 day starts now() + interval 1 hour " +
			"comment ';' do begin end; select 1": "select 1",
	} {
		s, got, err := Read(text, Options{})
		require.NoError(t, err, text)
		require.Equal(t, rest, got, text)
		require.NotEmpty(t, s.Body, text)
	}
	for _, text := range []string{
		"create trigger", "create procedure p(", "create function f() returns", "create procedure p() begin",
		"create event e do select 1",
	} {
		_, _, err := Read(text, Options{})
		require.ErrorContains(t, err, "SQL syntax", text)
	}
}

func TestReadParsesHeader(t *testing.T) {
	s, _, err := Read("create or replace definer = 'me'@localhost procedure `my db`.`p``q` (in a int, out b char(3)) "+
		"comment 'it''s' reads sql data\nsql security invoker deterministic select 1", Options{})
	require.NoError(t, err)
	require.Equal(t, Name{"my db", "p`q"}, s.Name)
	require.Equal(t, "me@localhost", s.Definer.Username+"@"+s.Definer.Hostname)
	require.Equal(t, "in a int, out b char(3)", s.Params)
	require.Equal(t, Traits{Deterministic: true, Access: "READS SQL DATA", Security: "INVOKER", Comment: "it's"}, s.Traits)
	require.Equal(t, "select 1", s.Body)
	require.True(t, s.OrReplace)
	s, _, err = Read("alter event e disable do select 1", Options{})
	require.NoError(t, err)
	require.Equal(t, "select 1", s.Body)
	for text, kind := range map[string]Kind{
		"create table trigger1 (a int)": "", "create view v as select 1 -- trigger": "", "select 'create procedure'": "", "": "",
		"alter event e": Event, "alter function f": "", "alter definer=event view v as select 1": "",
		"CREATE TRIGGER x": Trigger, "/* c */ create aggregate function": Function, "create definer=current_user event": Event,
		"create definer=root@localhost sql security definer view v as select 1": "",
	} {
		require.Equal(t, kind, KindOf(text, 0), text)
	}
}

func options() Options {
	p := tidb.New()
	return Options{
		Parse:       func(text string) (ast.StmtNode, error) { return p.ParseOneStmt(text, "", "") },
		ResolveType: func(string, *types.FieldType) (*tipb.FieldType, error) { return new(tipb.FieldType), nil },
		IsSystem:    func(string) bool { return false },
	}
}

// References to variables become parameters. References to columns are unchanged.
func TestVariablesBecomeParameters(t *testing.T) {
	s, _, err := Read("create procedure p(a int, lim int) begin declare b int; "+
		"select x, a, t.a into b, @u from t where b = y group by x limit lim; end", Options{})
	require.NoError(t, err)
	p, err := Compile(s.Header, options())
	require.NoError(t, err)
	q := p.Body.(*Block).Body[0].(*SQL)
	require.Equal(t, []Place{{Index: 1}, {Index: 0}, {Index: 2}}, q.Reads) // LIMIT comes first
	require.Equal(t, []Place{{Index: 2}, {Kind: UserVar, User: "u"}}, q.Into)
}

// Parsing terminates on any input, and invalid input returns an error instead of panicking.
func FuzzCompile(f *testing.F) {
	for _, body := range []string{
		"begin declare x int default 5; declare c cursor for select 1; " +
			"declare exit handler for not found, 1062, sqlstate '23000' begin end; open c; fetch c into x; close c; end",
		"l: while 1 do set x = 1; iterate l; leave l; end while l", "case a when 1 then select 1; else begin end; end case",
		"repeat set @a = 1; until @a end repeat",
		"signal sqlstate '45000' set message_text = 'x'", "get diagnostics condition 1 @a = message_text",
		"select 1 into @a limit a", "if 1 then select ''; end if",
		"call p(a, 1 + 1, @b)", "set a = 1, @b := 2, session sql_mode = ''", "declare",
		"begin set a.b.c = 1; end", "fetch next from", "set @`", "/*!50003",
	} {
		f.Add(body)
	}
	o := options()
	f.Fuzz(func(t *testing.T, body string) {
		s, rest, err := Read("create procedure p(a int) "+body, Options{})
		if err != nil {
			return
		}
		require.LessOrEqual(t, len(s.Body)+len(rest), len(body))
		_, _ = Compile(s.Header, o) // must terminate
	})
}
