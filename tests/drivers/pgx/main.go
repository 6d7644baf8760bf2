// pgx runs the statements of exchange.py.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func cell(value any) string {
	switch v := value.(type) {
	case nil:
		return `\N`
	case bool:
		return fmt.Sprint(v)[:1]
	case []byte:
		return fmt.Sprintf(`\x%x`, v)
	case [16]byte:
		return fmt.Sprint(must(pgtype.UUID{Bytes: v, Valid: true}.Value()))
	case time.Time:
		return v.UTC().Format("2006-01-02 15:04:05.999999")
	case pgtype.Numeric, map[string]any:
		return string(must(json.Marshal(v)))
	}
	return fmt.Sprint(value)
}

// The rows, or the count as one.
func ask(db *pgx.Conn, sql string, values ...any) ([][]any, error) {
	result, err := db.Query(context.Background(), sql, values...)
	if err != nil {
		return nil, err
	}
	counts := len(result.FieldDescriptions()) == 0
	rows, err := pgx.CollectRows(result, pgx.CollectableRow.Values)
	if counts {
		rows = [][]any{{result.CommandTag().RowsAffected()}}
	}
	return rows, err
}

func main() {
	db := must(pgx.Connect(context.Background(), os.Args[1]))
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		parts := strings.Split(input.Text(), "\t")
		var values []any
		for _, marked := range parts[1:] {
			if marked[0] == 'i' {
				values = append(values, must(strconv.Atoi(marked[1:])))
			} else {
				values = append(values, marked[1:])
			}
		}
		rows, err := ask(db, parts[0], values...)
		if err != nil {
			fmt.Printf("!%q\n", err)
			continue
		}
		var lines []string
		for _, row := range rows {
			var cells []string
			for _, value := range row {
				cells = append(cells, cell(value))
			}
			lines = append(lines, strings.Join(cells, "\x1f"))
		}
		fmt.Println(strings.Join(lines, "\x1e"))
	}
	var columns []string
	for _, field := range must(db.Prepare(context.Background(), "", "SELECT * FROM twin")).Fields {
		columns = append(columns, field.Name)
	}
	rows := must(ask(db, "SELECT * FROM things WHERE id <> ALL ($1)", []int{-1, -2}))
	must(db.CopyFrom(context.Background(), pgx.Identifier{"twin"}, columns, pgx.CopyFromRows(rows)))
}
