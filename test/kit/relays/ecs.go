package relays

import (
	"context"
	"debug/elf"
	"fmt"
	"slices"
)

const ecsAgentVariable = "github.com/relayfleet/relayfleet/relay/secret.ecsAgent"

// BuildWithECSAgent builds relays that ask the URL agent for a task's role. It only links the
// binary anew.
//
// The linker silently ignores -X for a variable that was renamed, and relays would then ask the
// real agent's link-local address. So BuildWithECSAgent returns the binary only after it has read
// the new value back.
func BuildWithECSAgent(ctx context.Context, dir, agent string) (string, error) {
	// Reading the value back needs the symbols, which Build would leave out.
	binary, err := Build(ctx, dir, WithoutManager, "-ldflags=-s=false -w -X "+ecsAgentVariable+"="+agent)
	if err != nil {
		return "", err
	}
	linked, err := stringVariable(binary, ecsAgentVariable)
	if err != nil {
		return "", fmt.Errorf("check the address of the ECS agent: %w", err)
	}
	if linked != agent {
		return "", fmt.Errorf("the binary has the ECS agent %q instead of %q", linked, agent)
	}
	return binary, nil
}

// stringVariable reads a variable's initial value from a 64-bit binary. A search for the text would
// prove nothing, because a binary also records the flags of its build.
func stringVariable(binary, name string) (string, error) {
	file, err := elf.Open(binary)
	if err != nil {
		return "", err
	}
	defer file.Close()
	symbols, err := file.Symbols()
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(symbols, func(s elf.Symbol) bool { return s.Name == name })
	if i < 0 {
		return "", fmt.Errorf("the binary has no variable %s", name)
	}
	addressAndLength, err := readAddress(file, symbols[i].Value, 16)
	if err != nil {
		return "", err
	}
	text, err := readAddress(file, file.ByteOrder.Uint64(addressAndLength), file.ByteOrder.Uint64(addressAndLength[8:]))
	return string(text), err
}

func readAddress(file *elf.File, address, length uint64) ([]byte, error) {
	for _, segment := range file.Progs {
		if segment.Type == elf.PT_LOAD && segment.Vaddr <= address && address+length <= segment.Vaddr+segment.Filesz {
			data := make([]byte, length)
			_, err := segment.ReadAt(data, int64(address-segment.Vaddr))
			return data, err
		}
	}
	return nil, fmt.Errorf("the binary has no data at %#x", address)
}
