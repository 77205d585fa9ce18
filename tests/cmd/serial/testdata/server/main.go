// Command server has critical sections. Each call of work names the mutexes that it holds.
package main

import "sync"

type table struct {
	mu     sync.RWMutex
	shards [2]sync.Mutex
	sync.Mutex
}

var global sync.Mutex

func work(string) bool { return true }

func (t *table) sections() {
	work("")
	t.mu.Lock()
	work("main.table.mu")
	if work("main.table.mu") {
		t.mu.Unlock()
		work("")
		return
	}
	global.Lock()
	work("main.global main.table.mu")
	global.Unlock()
	go func() {
		work("")
	}()
	t.mu.Unlock()
	work("")
	t.mu.RLock()
	work("")
	t.mu.RUnlock()
	if work("") {
		t.shards[1].Lock()
		defer t.shards[1].Unlock()
	}
	switch {
	case work("main.table.shards[]"):
		t.Lock()
		work("main.table main.table.shards[]")
		t.Unlock()
	}
	work("main.table.shards[]")
}

func (t *table) caller() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.callee()                // caller
	go func() { println() }() // literal
}

func (t *table) callee() {
	println() // inherited
	t.mu.Unlock()
	println() // released
	t.mu.Lock()
}

func main() {}
