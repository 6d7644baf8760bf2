// SQL: write it, run it, look at its plan, follow it.
import {useLayoutEffect, useRef, useState} from 'preact/hooks';
import {bare, createEditor, type Editor} from './editor';
import {Grid, Problem, useOffline} from './parts';
import {db, isAdmin, messageOf, visible, type Column, type Row, type Rows} from './server';

const MOST_SHOWN = 1000;
const KEPT = 50;
const LONGEST_KEPT = 64 << 10;  // characters

interface Outcome {
  results: Rows[];
  millis: number;
}

/** What the user has run in this tab of the browser. Long statements and those with passwords are not kept. */
const past = {
  read: (): string[] => JSON.parse(sessionStorage.getItem(`statements ${db.user?.id}`) ?? '[]'),
  add(text: string) {
    if (text.length > LONGEST_KEPT || /password|authorization|bearer |refresh_token|jwt_token|api_key|secret|credentials|access_key|sas_token|session_token|identified by/i.test(text)) return;
    try {
      sessionStorage.setItem(`statements ${db.user?.id}`, JSON.stringify([text, ...past.read().filter(each => each !== text)].slice(0, KEPT)));
    } catch {
      // The storage is full. The statement has run all the same.
    }
  }
};

/** The text of the editor and its namespace while another view is open. It may hold a password, so it is not stored. */
let draft: {user?: string; text: string; namespace?: string} | undefined;

/** The last run, until its outcome was shown. It may end while another view is open. */
let unseen: {user?: string; outcome: Promise<Outcome>} | undefined;

/** Without the system columns that came with `*`. */
const asked = (columns: Column[]) => ['_seq', '_deleted'].every(each => columns.some(({name}) => name === each)) && visible(columns).length > 0 ? visible(columns) : columns;

export function Sql() {
  const place = useRef<HTMLDivElement>(null);
  const editor = useRef<Editor | null>(null);
  const stop = useRef<(() => void) | undefined>(undefined);
  const [outcome, setOutcome] = useState<Outcome | null>(null);
  const [followed, setFollowed] = useState<Row[] | null>(null);
  const [columns, setColumns] = useState<Column[]>([]);
  const [problem, setProblem] = useState('');
  const [busy, setBusy] = useState(false);
  const offline = useOffline();
  const running = useRef(false);  // as `busy`, for the key of the editor, which keeps its first `run`
  const namespace = useRef(draft?.user === db.user?.id ? draft?.namespace : undefined);  // of the last USE; each run is a request of its own

  const clear = () => {
    stop.current?.();
    stop.current = undefined;
    setFollowed(null);
    setOutcome(null);
    setProblem('');
  };
  const showRun = async (awaited: Promise<Outcome>) => {
    setBusy(running.current = true);
    try {
      const ended = await awaited;
      for (const result of ended.results) namespace.current = result.namespace ?? namespace.current;
      setOutcome(ended);
    } catch (error) {
      setProblem(messageOf(error));
    }
    if (editor.current) unseen = undefined;
    setBusy(running.current = false);
  };
  const run = (before = '') => {
    const text = editor.current!.chosen();
    if (!text.trim() || running.current) return;
    clear();
    const begun = performance.now();
    const options = {namespace: namespace.current, read_only: before !== ''};  // Explain covers only the first statement
    unseen = {user: db.user?.id, outcome: db.sql(before + text, undefined, options).then(({results}) => {
      past.add(text);
      return {results, millis: performance.now() - begun};
    })};
    showRun(unseen.outcome);
  };
  const follow = async () => {
    const text = editor.current!.chosen(), query = bare(text);
    clear();
    const ended = {is: false};
    stop.current = () => { ended.is = true; };
    try {
      setColumns(visible((await db.sql(/\b(limit\s+\d+|fetch\s+(first|next)\b)[^)]*$/i.test(query) ? query : `${query}\nLIMIT 0`, undefined, {namespace: namespace.current, read_only: true})).columns));
    } catch (error) {
      return setProblem(messageOf(error));
    }
    if (!ended.is) stop.current = db.live(text, setFollowed, {namespace: namespace.current ?? 'default', onError: error => {
      setFollowed(null);
      setProblem(messageOf(error));
    }});
  };

  // A layout effect, because it ends together with the view: the next one reads the draft while it renders.
  useLayoutEffect(() => {
    const user = db.user?.id;
    editor.current = createEditor(place.current!, (draft?.user === user ? draft?.text : null) ?? past.read()[0] ?? 'SELECT * FROM information_schema.tables;', () => run());
    editor.current.write('');  // has the keyboard from now on
    if (unseen && unseen.user === user) showRun(unseen.outcome);
    return () => {
      stop.current?.();
      draft = {user, text: editor.current!.text(), namespace: namespace.current};
      editor.current!.destroy();
      editor.current = null;
    };
  }, []);

  return (
    <section>
      <h1>SQL</h1>
      <div ref={place} class="editor" />
      <p class="bar">
        <button type="button" disabled={busy} onClick={() => run()}>Run <kbd>Ctrl+Enter</kbd></button>
        {isAdmin() && <button type="button" disabled={busy} onClick={() => run('EXPLAIN ANALYZE ')}>Explain</button>}
        <button type="button" onClick={follow}>Follow</button>
        {followed && <button type="button" onClick={clear}>Stop</button>}
        <select aria-label="Statements from before" value="" onChange={event => editor.current!.write(event.currentTarget.value)}>
          <option value="">History</option>
          {past.read().map(text => <option key={text} value={text}>{text.slice(0, 100)}</option>)}
        </select>
        <span class="state">Namespace: {namespace.current ?? 'default'}</span>
        <span class="state" role="status">{busy ? 'Running …' : outcome ? `${outcome.millis.toFixed(1)} ms` : followed ? `${followed.length} rows, ${offline ? 'no connection' : 'live'}` : ''}</span>
      </p>
      <Problem text={problem} />
      {followed && <Grid caption="Rows, live" columns={columns} rows={followed.slice(0, MOST_SHOWN)} />}
      {outcome?.results.map((rows, i) => rows.columns.length === 0 ? <p key={i}>{rows.message ?? `${rows.count} rows`}</p> : (
        <div key={i}>
          <p class="state">{rows.count} rows{rows.truncated && ', cut by a limit of the server'}{rows.length > MOST_SHOWN && `, the first ${MOST_SHOWN} are shown`}</p>
          <Grid caption={`Result ${i + 1}`} rows={rows.slice(0, MOST_SHOWN)} columns={asked(rows.columns)} />
        </div>
      ))}
    </section>
  );
}
