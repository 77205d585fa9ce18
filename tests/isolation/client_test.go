package isolation

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// maxAttempts bounds the attempts of a transaction. A client that needs more is starving.
const maxAttempts = 10

// duplicate is the result of client.try for error 1062.
const duplicate = -1

// createAttempts creates the table from which a client learns the outcome of a COMMIT that got no answer.
const createAttempts = "CREATE TABLE attempt (id INT PRIMARY KEY, committed BOOL)"

// attempts numbers the attempts of all transactions.
var attempts atomic.Int64

// errUndecided ends a client that cannot know whether its autocommit change was applied.
var errUndecided = errors.New("an autocommit change got no answer")

// program is the code of a client. Its statements run in autocommit mode, except within tx.
type program func(*client)

// client runs a program, one statement in each turn.
type client struct {
	*link
	run     *run
	number  int // 1 for A
	turn    chan struct{}
	attempt int // the number of the open transaction's attempt, or 0
	// err is the first error of the attempt or of the program. Later statements do nothing, so programs need no error handling.
	err error
}

// tx runs a program in a transaction, and repeats it after error 1213 or a disconnection.
func tx(body program) program {
	return func(c *client) {
		c.repeat(func() {
			c.attempt = int(attempts.Add(1))
			c.send("BEGIN")
			body(c)
			c.commit()
			c.attempt = 0
			if c.err != nil && sqltest.Code(c.err) != deadlock {
				c.close() // rolls back; error 1213 must have done so itself
			}
		})
	}
}

// statements is a program without conditions.
func statements(texts ...string) program {
	return func(c *client) {
		for _, text := range texts {
			c.do("%s", text)
		}
	}
}

func (c *client) repeat(attempt func()) {
	for n := 1; c.err == nil; n++ {
		if attempt(); c.err == nil || !c.run.isTransient(c.err) || n == maxAttempts {
			return
		}
		c.run.totals.retries.Add(1)
		c.err = nil
	}
}

// do runs a statement in the client's next turn; see link.run for the result.
func (c *client) do(format string, args ...any) (result int) {
	text := fmt.Sprintf(format, args...)
	if c.attempt != 0 {
		c.awaitTurn()
		return c.send(text)
	}
	c.repeat(func() {
		if c.awaitTurn(); c.run.faults.kills() {
			c.send("DO 0") // finds an earlier disconnection while the outcome is still certain
		}
		sent := c.err == nil
		if result = c.send(text); sent && !isQuery(text) && c.run.faults.kills() && isDisconnection(c.err) {
			c.err = errUndecided
		}
	})
	return result
}

// try is do for a statement that may meet a duplicate key.
func (c *client) try(format string, args ...any) int {
	result := c.do(format, args...)
	if sqltest.Code(c.err) == duplicateKey {
		c.err = nil
		return duplicate
	}
	return result
}

func (c *client) awaitTurn() {
	if c.err != nil {
		return
	}
	c.run.events <- event{c, ready}
	select {
	case <-c.turn:
	case <-c.ctx.Done():
		c.err = c.ctx.Err()
	}
}

func (c *client) send(text string) int {
	if c.err != nil {
		return 0
	}
	c.run.record(c, text)
	result, err := c.link.run(text)
	if err != nil {
		c.err = fmt.Errorf("%s: %w", text, err)
		c.run.record(c, "=> "+err.Error())
	} else {
		c.run.record(c, fmt.Sprint("=> ", result))
	}
	return result
}

// commit ends the attempt. If nodes are killed, the transaction also inserts a row that shows whether it has committed.
func (c *client) commit() {
	c.awaitTurn()
	if !c.run.faults.kills() {
		c.send("COMMIT")
		return
	}
	if c.send(fmt.Sprintf("INSERT INTO attempt VALUES (%d, TRUE)", c.attempt)); c.err != nil {
		return
	}
	if c.send("COMMIT"); isDisconnection(c.err) {
		c.resolveCommit()
	}
}

// resolveCommit clears the error of a COMMIT that got no answer, if it has succeeded. It first claims the attempt's row, so that an
// attempt that has not committed cannot do so later.
func (c *client) resolveCommit() {
	lost, committed := c.err, 0
	c.err = nil
	c.repeat(func() {
		c.send(fmt.Sprintf("INSERT INTO attempt VALUES (%d, FALSE) ON DUPLICATE KEY UPDATE id = id", c.attempt))
		committed = c.send(fmt.Sprintf("SELECT committed FROM attempt WHERE id = %d", c.attempt))
	})
	if c.err != nil {
		c.err = errors.New("cannot resolve a commit: " + c.err.Error()) // not transient, because the attempt may have committed
		return
	}
	if c.run.totals.resolved.Add(1); committed == 0 {
		c.err = lost
	}
}
