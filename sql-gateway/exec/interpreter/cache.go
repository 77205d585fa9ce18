package interpreter

import (
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// Cache holds compiled programs by their definitions. The zero value is empty. It is not safe for concurrent use.
type Cache struct{ compiled map[any]*program.Program }

// cacheMax is the number of programs at which a Cache is cleared.
const cacheMax = 256

// Trigger returns the compiled program of a trigger, which depends on the definition of its table.
func (c *Cache) Trigger(t *schema.Table, tr *schema.Trigger) (*program.Program, error) {
	type key struct {
		table   *schema.Table
		trigger *schema.Trigger
	}
	if p := c.compiled[key{t, tr}]; p != nil {
		return p, nil
	}
	p, err := CompileTrigger(t, tr)
	return c.add(key{t, tr}, p, err)
}

// Routine returns the compiled program of a procedure or function.
func (c *Cache) Routine(r *schema.Routine) (*program.Program, error) {
	if p := c.compiled[r]; p != nil {
		return p, nil
	}
	p, err := CompileRoutine(r)
	return c.add(r, p, err)
}

func (c *Cache) add(key any, p *program.Program, err error) (*program.Program, error) {
	if err != nil {
		return nil, err
	}
	if c.compiled == nil || len(c.compiled) >= cacheMax {
		c.compiled = make(map[any]*program.Program)
	}
	c.compiled[key] = p
	return p, nil
}
