"""Asks a case of all three engines and says where KalamDB differs. One of these runs in each worker."""
import re

import answers
import engines
from changes import CONTENTS, RESET, TABLES, Changes
from choices import Choices, choices_of, shrink
from expressions import Expressions
from queries import Queries
from tables import COLUMNS, ROW_IDS, cells

SHRINK_ATTEMPTS = 150
ALL_ROWS = "SELECT id, %s AS e FROM wide ORDER BY id"
ONE_ROW = "SELECT id, %s AS e FROM wide WHERE id = %d"
# Which of several operands, rows or conditions is evaluated first is nobody's promise, so a query that PostgreSQL fails to
# compute (class 22, data exceptions) judges nobody; expressions are compared row by row.
DATA_EXCEPTION = "22"
# That sums of doubles share, whatever the order of their rows.
BITS = 36


class Finding:
    """How an engine's answer to a statement differs. `used`: names of the shapes that the statement is made of."""

    def __init__(self, engine, statement, want, got, what):
        self.engine = engine
        self.statement = statement
        self.want = want
        self.got = got
        self.what = what
        self.case = None
        self.used = []

    def __str__(self):
        return "%s: %s\n  PostgreSQL: %s\n  %s: %s" % (self.what, self.statement, self.want, self.engine, self.got)


def changed_rows(before, after):
    """Of the same keys; 0 and -0 are one value."""
    def values(row):
        return str([value + 0 if isinstance(value, float) else value for value in row])
    return sum(values(a) != values(b) for a, b in zip(before.rows, after.rows))


def alike(a, b):
    """Whether two findings differ in the same way: shrinking must not end at another one."""
    def way(what):
        return re.sub(r"(?s)\S.* instead of .*", "value", what.removeprefix("(answer) ").removeprefix("(table) "))
    return isinstance(b, Finding) and way(a.what) == way(b.what)


def smallest_choices(choices, make, differs):
    """The smallest choices of which `make` makes something that still differs. Many make the same."""
    known = {}

    def still(smaller):
        made = make(smaller)
        text = str(made)
        if text not in known:
            known[text] = differs(made)
        return known[text]
    return shrink(choices.made, still, SHRINK_ATTEMPTS)


class Judge:
    def __init__(self, postgres, client, schema, rows):
        self.postgres = engines.PostgresEngine(postgres, schema)
        self.rows = engines.KalamEngine(client, schema)
        self.rows.prepare(rows)
        self.analytical = engines.KalamEngine(client.clone(), schema, analytical=True)
        self.parameters = engines.KalamEngine(client.clone(), schema, parameters=True)
        self.wire = engines.WireEngine(client.server, schema)
        self.engines = (self.rows, self.analytical, self.parameters, self.wire)
        self.contents = None  # of the tables that are changed, before they are
        self.counts = {"asked": 0, "no statement": 0, "undecided": 0, "failing": 0}

    def judge(self, kind, seed, cases):
        """The findings of cases of one kind: e expressions, q queries, d INSERT, UPDATE and DELETE."""
        if kind == "e":
            return self.judge_expressions(seed, cases)
        ask = self.judge_query if kind == "q" else self.judge_changes
        return [finding for case in cases for finding in ask(seed, case)]

    # Expressions

    def expression(self, choices):
        """The text, and the texts of its operands."""
        maker = Expressions(choices)
        return maker.any(2), maker.operands

    def judge_expressions(self, seed, cases):
        """Many are asked at once. Of those that fail for some rows the others are compared, and one failure."""
        findings, together = [], []
        for case in cases:
            choices = choices_of(seed, case)
            text, _ = self.expression(choices)
            want = self.postgres.ask(ALL_ROWS % text)
            self.counts["asked"] += 1
            if want.code in engines.NO_STATEMENT:
                self.counts["no statement"] += 1
                continue
            if want.error is not None:
                self.counts["failing"] += 1
                failing = self.postgres.failing_rows(text)
                if failing is None:
                    self.counts["undecided"] += 1
                    continue
                engine = self.engines[int(case[1:]) % len(self.engines)]
                if failing and engine.ask(ONE_ROW % (text, failing[0])).error is None:
                    findings += self.expression_alone(case, choices, (engine,))
                rest = [str(row) for row in ROW_IDS if row not in failing]
                text = "CASE WHEN id IN (%s) THEN %s END" % (", ".join(rest), text)
                want = self.postgres.ask(ALL_ROWS % text) if rest else want
            if want.error is None:
                together.append((case, choices, text, want))
        for engine in self.engines:
            for case, choices in self.differing(engine, together):
                findings += self.expression_alone(case, choices, (engine,))
        return findings

    def differing(self, engine, together):
        """Those that an engine answers otherwise, or some that it cannot answer together."""
        if not together:
            return []
        got = engine.ask("SELECT id, %s FROM wide ORDER BY id" % ", ".join(
            "%s AS e%d" % (text, at) for at, (_, _, text, _) in enumerate(together)))
        if got.error is not None:
            if len(together) == 1:
                return [together[0][:2]]
            half = len(together) // 2
            return self.differing(engine, together[:half]) + self.differing(engine, together[half:])
        found = []
        for at, (case, choices, _, want) in enumerate(together, 1):
            alone = answers.Answer([got.kinds[0], got.kinds[at]], [[row[0], row[at]] for row in got.rows])
            if answers.difference(want, alone) is not None:
                found.append((case, choices))
        return found

    def expression_alone(self, case, choices, asked):
        expression = self.expression(Choices(choices.made))
        found = []
        for engine in asked:
            finding = self.compare_expression(engine, *expression)
            if finding is None:
                continue

            shrunk = Choices(smallest_choices(
                choices, lambda smaller: self.expression(Choices(smaller)),
                lambda made: alike(finding, self.compare_expression(engine, *made))))
            smallest = self.expression(shrunk)
            finding = self.compare_expression(engine, *smallest) or finding
            finding = self.without_table(engine, smallest[0], finding)
            finding.case, finding.used = case, shrunk.used
            found.append(finding)
        return found

    def fails_inside(self, operands, rows):
        for operand in operands:
            failing = self.postgres.failing_rows(operand)
            if failing is None or set(failing) & set(rows):
                return True
        return False

    def compare_expression(self, engine, text, operands):
        """None if the engine says the same for each row, or fails for the same rows.

        Whether an operand is computed that does not matter is nobody's promise, so its failure judges nobody.
        """
        statement = ALL_ROWS % text
        want = self.postgres.ask(statement)
        if want.code in engines.NO_STATEMENT:
            return None
        rest = ROW_IDS
        if want.error is not None:
            failing = self.postgres.failing_rows(text)
            if failing is None:
                return None
            rest = [row for row in rest if row not in failing]
            if failing:
                one = ONE_ROW % (text, failing[0])
                got = engine.ask(one)
                if got.error is None and not self.fails_inside(operands, failing):
                    return Finding(engine.name, one, self.postgres.ask(one), got, "only PostgreSQL fails")
            if not rest:
                return None
            statement = "SELECT id, %s AS e FROM wide WHERE id IN (%s) ORDER BY id" % (text, ", ".join(map(str, rest)))
            want = self.postgres.ask(statement)
            if want.error is not None:
                return None
        got = engine.ask(statement)
        what = answers.difference(want, got)
        if what is None or got.error is not None and self.fails_inside(operands, rest):
            return None
        return Finding(engine.name, statement, *answers.differing_rows(want, got), what)

    def without_table(self, engine, text, finding):
        """The same for one row, whose values stand in the statement, if it still differs then."""
        for row in ROW_IDS:
            if not answers.difference(*(each.ask(ONE_ROW % (text, row)) for each in (self.postgres, engine))):
                continue
            values = {name: "(%s)::%s" % (value, kind) for (name, kind, _, _), value in zip(COLUMNS, cells(row))}
            parts = re.split(r"('(?:[^']|'')*')", text)
            plain = "".join(part if at % 2 else re.sub(r"(?<![\w.@:])([a-z])(?![\w(])", lambda m: values.get(m[1], m[1]), part)
                            for at, part in enumerate(parts))
            statement = "SELECT %s AS e" % plain + (" FROM wide LIMIT 1" if engine.analytical else "")
            said = [self.postgres.ask(statement), engine.ask(statement)]
            plain = Finding(engine.name, statement, *said, answers.difference(*said) or "")
            if alike(finding, plain) and said[0].code not in engines.NO_STATEMENT:
                return plain
        return finding

    # Queries

    def judge_query(self, seed, case):
        choices = choices_of(seed, case)
        query = Queries(choices).make()
        self.counts["asked"] += 1
        want = self.postgres.ask(query.text)
        if want.error is not None:
            self.counts["no statement" if want.code in engines.NO_STATEMENT else "undecided"] += 1
            return []
        found = []
        asked = [self.rows, self.wire] + [self.analytical] * query.plain
        if engines.with_parameters(query.text)[1]:
            asked.append(self.parameters)
        for engine in asked:
            finding = self.compare_query(engine, query, want)
            if finding is None:
                continue
            shrunk = Choices(smallest_choices(
                choices, lambda smaller: Queries(Choices(smaller)).make(),
                lambda made: alike(finding, self.compare_query(engine, made))))
            finding = self.compare_query(engine, Queries(shrunk).make()) or finding
            finding.case, finding.used = case, shrunk.used
            found.append(finding)
        return found

    def compare_query(self, engine, query, want=None):
        if engine.analytical and not query.plain:
            return None
        want = want or self.postgres.ask(query.text)
        if want.error is not None:
            return None
        got = engine.ask(query.text)
        what = answers.difference(want, got, query.ordered, bits=BITS)
        if what is None or answers.difference(want, self.postgres.ask_backwards(query.text), query.ordered, bits=BITS):
            return None
        return Finding(engine.name, query.text, want, got, what)

    # INSERT, UPDATE, DELETE

    def judge_changes(self, seed, case):
        choices = choices_of(seed, case)
        statements = Changes(choices).make()
        self.counts["asked"] += 1
        finding = self.compare_changes(statements)
        if not isinstance(finding, Finding):
            if finding:
                self.counts[finding] += 1
            return []

        shrunk = Choices(smallest_choices(
            choices, lambda smaller: Changes(Choices(smaller)).make(),
            lambda made: alike(finding, self.compare_changes(made))))
        again = self.compare_changes(Changes(shrunk).make())
        finding = again if isinstance(again, Finding) else finding
        finding.case, finding.used = case, shrunk.used
        return [finding]

    def compare_changes(self, statements):
        """None if each statement does the same to its table."""
        self.postgres.ask("; ".join(RESET))
        self.rows.client.sql("; ".join(RESET), ns=self.rows.schema)
        if self.contents is None:
            self.contents = [self.postgres.ask(content) for content in CONTENTS]
        contents = list(self.contents)
        done = []
        for statement in statements:
            want = self.postgres.ask(statement)
            if want.code in engines.NO_STATEMENT:
                return "no statement"
            table = TABLES.index(re.match(r"(?:INSERT INTO|UPDATE|DELETE FROM) (\w+)", statement)[1])
            if want.error is not None and want.code.startswith(DATA_EXCEPTION) and TABLES[table] != "strict":
                return "undecided"
            engine = self.wire if len(done) % 2 else self.rows
            got = engine.ask(statement)
            done.append(statement)
            before, after = contents[table], self.postgres.ask(CONTENTS[table])
            contents[table] = after
            if statement.startswith("UPDATE") and want.error is None and engine is self.rows:
                # Over HTTP KalamDB counts rows that have other values than before.
                want = answers.Answer(("int",), [[changed_rows(before, after)]])
            what = answers.difference(want, got, ordered=False)
            if what:
                return Finding(engine.name, "; ".join(done), want, got, "(answer) " + what)
            got = self.rows.ask(CONTENTS[table])
            what = answers.difference(after, got, bits=BITS)
            if what:
                return Finding(self.rows.name, "; ".join(done), *answers.differing_rows(after, got, bits=BITS),
                               "(table) " + what)
        return None
