package shell

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"

	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/internal/sqlquote"
)

// command is a client-side command, as in the mysql client. It is invoked by name at the start of a statement, or by a backslash
// and its letter anywhere in a line.
type command struct {
	name   string
	letter byte
	help   string
	// argument is true if the rest of the line belongs to the command.
	argument bool
	// sql is true if the name is also an SQL statement. The line is sent to the server if it contains the delimiter.
	sql bool
	// terminalOnly commands run programs or write files, so they are accepted only from the terminal and not from a script.
	terminalOnly bool
	run          func(s *shell, ctx context.Context, argument string) error
}

// Commands that the splitter and the loops around it handle.
const (
	delimiterCommand = "delimiter"
	clearCommand     = "clear"
	printCommand     = "print"
	quitCommand      = "quit"
	sourceCommand    = "source"
	useCommand       = "use"
)

var commands []command

func init() { // not a variable initializer, because help refers to commands
	commands = []command{
		{
			name: "help", letter: 'h', help: "list these commands; HELP 'word' asks the server",
			argument: true, sql: true, run: (*shell).help,
		},
		{name: clearCommand, letter: 'c', help: "discard the current statement"},
		{name: delimiterCommand, letter: 'd', help: "set the statement delimiter, for stored programs", argument: true},
		{name: "edit", letter: 'e', help: "edit the last statement in $EDITOR and run it", terminalOnly: true, run: (*shell).edit},
		{name: "nopager", letter: 'n', help: "print results without a pager, even wide ones", run: (*shell).noPager},
		{name: "notee", letter: 't', help: "stop writing output to the tee file", run: (*shell).noTee},
		{
			name: "pager", letter: 'P', help: "print results through a pager, such as less -S",
			argument: true, terminalOnly: true, run: (*shell).setPager,
		},
		{name: printCommand, letter: 'p', help: "print the current statement", run: (*shell).print},
		{name: quitCommand, letter: 'q', help: "exit the shell; same as exit or Ctrl-D"},
		{name: "rehash", letter: '#', help: "reload the names for completion", run: (*shell).rehash},
		{
			name: sourceCommand, letter: '.', help: "run the statements of a file, which may be compressed",
			argument: true, run: (*shell).source,
		},
		{name: "status", letter: 's', help: "print the connection and server status", run: (*shell).status},
		{name: "system", letter: '!', help: "run a system shell command", argument: true, terminalOnly: true, run: (*shell).system},
		{name: "tee", letter: 'T', help: "also write all output to a file", argument: true, terminalOnly: true, run: (*shell).setTee},
		{name: useCommand, letter: 'u', help: "choose the default database", argument: true, sql: true, run: (*shell).use},
		{name: "warnings", letter: 'W', help: "print warnings after each statement", run: (*shell).warningsOn},
		{name: "nowarning", letter: 'w', help: "do not print warnings", run: (*shell).warningsOff},
	}
}

func commandByName(name string) *command {
	switch name = strings.ToLower(name); name {
	case "exit":
		name = quitCommand
	}
	for i := range commands {
		if commands[i].name == name {
			return &commands[i]
		}
	}
	return nil
}

func commandByLetter(letter byte) *command {
	if letter == '?' {
		letter = 'h'
	}
	for i := range commands {
		if commands[i].letter == letter {
			return &commands[i]
		}
	}
	return nil
}

// runCommand runs a client-side command.
func (s *shell) runCommand(ctx context.Context, st statement) error {
	c, err := s.commandOf(st)
	if err != nil {
		return err
	}
	return c.run(s, ctx, st.text)
}

// commandOf returns the command that st invokes, or an error if it cannot run here.
func (s *shell) commandOf(st statement) (*command, error) {
	c := commandByName(st.command)
	if c == nil {
		return nil, unknownCommandError(st.command)
	}
	if c.terminalOnly && !s.typing {
		return nil, fmt.Errorf("line %d: %s runs only when it is typed at the terminal, not in a file or script", st.line, c.name)
	}
	return c, nil
}

// psqlCommands maps commands of PostgreSQL's client to their counterparts.
var psqlCommands = map[string]string{
	`\dt`: "SHOW TABLES;", `\l`: "SHOW DATABASES;", `\dn`: "SHOW DATABASES;", `\di`: "SHOW INDEX FROM table;",
	`\dv`: "SHOW FULL TABLES;", `\du`: "SELECT user, host FROM mysql.user;", `\connect`: "use DATABASE", `\i`: "source FILE",
	`\x`: `\G instead of the semicolon`,
}

func unknownCommandError(name string) error {
	if instead, ok := psqlCommands[name]; ok {
		return fmt.Errorf("unknown command %s: try %s", name, instead)
	}
	return fmt.Errorf("unknown command %s: help lists the commands", name)
}

func (s *shell) help(_ context.Context, _ string) error {
	out := s.out
	fmt.Fprintln(out,
		"Statements end with ; or \\g, or with \\G for vertical output. Tab completes names. Ctrl-C cancels a statement.")
	fmt.Fprintln(out)
	for _, c := range commands {
		fmt.Fprintf(out, "%-10s \\%c  %s\n", c.name, c.letter, c.help)
	}
	_, err := fmt.Fprintln(out)
	return err
}

// useStatement returns the statement for the argument of the command use.
func useStatement(name string) string {
	if !strings.HasPrefix(name, "`") {
		name = sqlquote.Identifier(name)
	}
	return "USE " + name
}

func (s *shell) use(ctx context.Context, name string) error {
	if name == "" {
		return fmt.Errorf("use needs the name of a database")
	}
	if _, err := s.conn.ExecContext(ctx, useStatement(name)); err != nil {
		return pretty(err)
	}
	if err := s.askDatabase(ctx); err != nil {
		return err
	}
	if s.Batch {
		return nil
	}
	_, err := fmt.Fprintln(s.out, "Database changed")
	return err
}

func (s *shell) print(_ context.Context, text string) error {
	_, err := fmt.Fprintln(s.out, text)
	return err
}

func (s *shell) rehash(context.Context, string) error {
	s.names.invalidate()
	return nil
}

func (s *shell) warningsOn(context.Context, string) error {
	s.quiet = false
	return nil
}

func (s *shell) warningsOff(context.Context, string) error {
	s.quiet = true
	return nil
}

// system runs a shell command that is attached to the terminal.
func (s *shell) system(ctx context.Context, line string) error {
	if line == "" {
		return fmt.Errorf("system needs a command")
	}
	cmd := exec.CommandContext(ctx, "/bin/sh", "-c", line)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = s.In, s.Out, s.Err
	return cmd.Run()
}

// edit opens the last statement in an editor and runs the edited text.
func (s *shell) edit(ctx context.Context, _ string) (err error) {
	f, err := os.CreateTemp("", "scree-*.sql")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.Remove(f.Name())) }()
	_, err = f.WriteString(s.last)
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	editor := cmp.Or(os.Getenv("EDITOR"), "vi")
	if err := s.system(ctx, editor+" "+f.Name()); err != nil {
		return fmt.Errorf("%s: %w", editor, err)
	}
	text, err := os.ReadFile(f.Name())
	if err != nil {
		return err
	}
	fmt.Fprintln(s.out, strings.TrimSpace(string(text)))
	sp := splitter{delimiter: s.sp.delimiter}
	sp.add(string(text))
	sp.finish()
	s.drain(ctx, &sp)
	return nil
}

// status prints the connection and server status.
func (s *shell) status(ctx context.Context, _ string) error {
	var user, version, comment, client, connection, server string
	err := s.conn.QueryRowContext(ctx, "SELECT CURRENT_USER(), @@version, @@version_comment, "+
		"@@character_set_client, @@character_set_connection, @@character_set_server LIMIT 1").
		Scan(&user, &version, &comment, &client, &connection, &server)
	if err != nil {
		return pretty(err)
	}
	values := map[string]string{}
	_, rows, err := sqlclient.Table(ctx, s.conn,
		"SHOW STATUS WHERE Variable_name IN ('Ssl_cipher', 'Uptime', 'Threads_connected', 'Questions')")
	if err != nil {
		return pretty(err)
	}
	for _, row := range rows {
		values[row[0]] = row[1]
	}
	line := func(name, value string) { fmt.Fprintf(s.out, "%-20s%s\n", name+":", value) }
	line("Server", version+", "+comment)
	line("Address", s.server.Addr)
	line("Gateway", s.backend.host+":"+s.backend.port)
	line("Connection id", fmt.Sprint(s.backend.connection))
	line("User", user)
	line("Database", s.database)
	line("Encryption", cmp.Or(values["Ssl_cipher"], "none"))
	line("Character sets", fmt.Sprintf("client %s, connection %s, server %s", client, connection, server))
	line("Delimiter", s.sp.endMark())
	line("Uptime", values["Uptime"]+" s")
	line("Connections", values["Threads_connected"])
	line("Statements", values["Questions"])
	_, err = fmt.Fprintln(s.out)
	return err
}
