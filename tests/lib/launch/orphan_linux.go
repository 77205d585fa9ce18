package launch

import (
	"os/exec"
	"syscall"
)

// dieWithParent has the kernel kill the process when this one ends. A test binary that times out or panics runs no cleanups.
func dieWithParent(cmd *exec.Cmd) {
	if cmd.SysProcAttr == nil {
		cmd.SysProcAttr = new(syscall.SysProcAttr)
	}
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
}
