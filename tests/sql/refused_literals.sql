# A literal stays a literal when DuckDB lacks the memory to read it. failing_allocations.py refuses every allocation of this query in turn.
query
SELECT encode(v, 'hex'), encode('\x01', 'hex') FROM (SELECT 'ab' || '' AS v) s
----
6162|01
