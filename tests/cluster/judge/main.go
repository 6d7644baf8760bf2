// Judges a history of registers: whether one order of its operations explains every answer (linearizability).
//
// Reads JSON lines: {"client":1,"key":3,"kind":"read|write|swap|append|exchange","value":7,"expected":6,"begin":ns,"end":ns,"found":7,
// "changed":true}. An operation without "end" may have been done at any time after its beginning, or never. Exit status 1: no order
// is possible.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"os"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

type operation struct {
	Client, Key     int
	Kind            string
	Value, Expected int64
	Begin           int64
	End             *int64
	Found           int64
	Changed         bool
}

var register = porcupine.Model{
	Partition: func(history []porcupine.Operation) [][]porcupine.Operation {
		byKey := map[int][]porcupine.Operation{}
		for _, op := range history {
			key := op.Input.(operation).Key
			byKey[key] = append(byKey[key], op)
		}
		return slices.Collect(maps.Values(byKey))
	},
	Init: func() any { return int64(0) },
	Step: func(state, input, _ any) (bool, any) {
		op, value := input.(operation), state.(int64)
		switch op.Kind {
		case "read":
			return op.Found == value, value
		case "write":
			return true, op.Value
		case "append": // the register is a hash of the list, so order and repeats show
			return true, (value*31 + op.Value) % 1000000007
		case "exchange": // a transaction that reads and then writes
			return op.End == nil || op.Found == value, op.Value
		}
		fits := value == op.Expected
		if fits {
			value = op.Value
		}
		return op.End == nil || op.Changed == fits, value
	},
	DescribeOperation: func(input, _ any) string { return fmt.Sprintf("%+v", input) },
}

func main() {
	var history []porcupine.Operation
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		var op operation
		if err := json.Unmarshal(lines.Bytes(), &op); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}
		end := int64(math.MaxInt64)
		if op.End != nil {
			end = *op.End
		}
		history = append(history, porcupine.Operation{ClientId: op.Client, Input: op, Call: op.Begin, Return: end})
	}
	result, info := porcupine.CheckOperationsVerbose(register, history, time.Minute)
	if result != porcupine.Ok {
		fmt.Println("no order explains the answers:", result)
		if len(os.Args) > 1 {
			_ = porcupine.VisualizePath(register, info, os.Args[1])
		}
		os.Exit(1)
	}
}
