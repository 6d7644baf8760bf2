"""Runs the test classes of a folder and prints one line a case and the time of each module; the last line is "N passed, N failed"."""
import contextlib
import glob
import importlib
import multiprocessing
import os
import sys
import time
import traceback
import unittest


class Result(unittest.TestResult):
    def __init__(self):
        super().__init__()
        self.passed = 0
        self.failed = 0
        self.begun = 0.0

    def startTest(self, test):
        super().startTest(test)
        self.begun = time.time()

    def addSuccess(self, test):
        self.passed += 1
        print("ok   - %s (%.1fs)" % (test.id(), time.time() - self.begun), flush=True)

    def addSkip(self, test, reason):
        print("skip - %s: %s" % (test.id(), reason), flush=True)

    def _failed(self, test, err):
        self.failed += 1
        print("FAIL - %s\n%s" % (test.id(), "".join(traceback.format_exception(*err))), flush=True)

    addFailure = addError = _failed

    def addSubTest(self, test, subtest, err):
        if err is not None:
            self._failed(subtest, err)


def run_module(name):
    """Every class Test* of a module. Returns how many cases passed and failed."""
    suite = unittest.defaultTestLoader.loadTestsFromModule(importlib.import_module(name))
    result = Result()
    begun = os.times()
    suite.run(result)
    ended = os.times()
    print("time - %s: %.1f s, and %.1f s of processor time" % (name, ended.elapsed - begun.elapsed, sum(ended[:4]) - sum(begun[:4])), flush=True)
    return result.passed, result.failed


def run_together(*groups):
    """Each group is a list of modules and its number of lanes. The groups run at the same time."""
    with contextlib.ExitStack() as stack:
        pools = [stack.enter_context(multiprocessing.Pool(lanes, maxtasksperchild=1)) for _, lanes in groups]
        results = [pool.map_async(run_module, names, chunksize=1) for pool, (names, _) in zip(pools, groups)]
        return [counts for result in results for counts in result.get()]


def run(folder, wanted, lanes=1):
    """The modules test_*.py of the folder, or those whose names hold one of `wanted`, as many at once as there are lanes. A module
    with MEASURES = True runs when nothing else does, which is the default with one lane. A module with WAITS = True
    leaves the machine almost idle: it runs beside others of its kind if it measures, and in an extra lane if not.
    --measuring and --not-measuring choose one kind."""
    kinds = [w for w in wanted if w in ("--measuring", "--not-measuring")]
    wanted = [w for w in wanted if w not in kinds]
    sys.path.insert(0, folder)
    names = [os.path.basename(path)[:-3] for path in sorted(glob.glob(os.path.join(folder, "test_*.py")))]
    if wanted:
        names = [name for name in names if any(w in name or name in w for w in wanted)]
    alone = [name for name in names if getattr(importlib.import_module(name), "MEASURES", lanes == 1)]
    if "--measuring" in kinds:
        names = alone
    if "--not-measuring" in kinds:
        names, alone = [name for name in names if name not in alone], []
    waiting = [name for name in names if getattr(importlib.import_module(name), "WAITS", False)]
    busy = [name for name in names if name not in waiting]
    counts = run_together(([name for name in busy if name not in alone], lanes), ([name for name in waiting if name not in alone], 1))
    counts += run_together(([name for name in waiting if name in alone], lanes + 1))
    counts += map(run_module, [name for name in busy if name in alone])
    passed, failed = (sum(column) for column in zip((0, 0), *counts))
    print("%d passed, %d failed" % (passed, failed))
    return 1 if failed or not passed else 0
