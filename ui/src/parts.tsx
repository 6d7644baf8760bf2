// Parts that several views are made of.
import type {ComponentChildren, InputHTMLAttributes} from 'preact';
import {useCallback, useEffect, useId, useLayoutEffect, useRef, useState} from 'preact/hooks';
import {db, isNumeric, link, messageOf, shown, visible, type Column, type Row, type Rows} from './server';

type InputProps = InputHTMLAttributes<HTMLInputElement>;

/** `lines`: the text has line breaks, which an input would remove. */
export function Field({label, value, change, lines, ...more}: InputProps & {label: string; value: string; change: (value: string) => void; lines?: boolean}) {
  const id = useId();
  const hadLines = useRef(lines), area = useRef<HTMLTextAreaElement>(null);
  // The textarea takes the place and the focus of the input, and then stays.
  useLayoutEffect(() => {
    if (lines && !hadLines.current) area.current?.focus();
    hadLines.current ||= lines;
  });
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {lines || hadLines.current ? <textarea ref={area} id={id} value={value} onInput={event => change(event.currentTarget.value)} readOnly={more.readOnly} />
             : <input id={id} value={value} onInput={event => change(event.currentTarget.value)} {...more} />}
    </div>
  );
}

export function Choice({label, value, change, options}: {label: string; value: string; change: (value: string) => void; options: string[]}) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{label}</label>
      <select id={id} value={value} onChange={event => change(event.currentTarget.value)}>
        {options.map(option => <option key={option}>{option}</option>)}
      </select>
    </div>
  );
}

export function Problem({text}: {text: string}) {
  return text ? <p class="problem" role="alert">{text}</p> : null;
}

/** [run, busy, problem]: something that the server is asked to do. `run` is for buttons and forms. */
export function useAction(action: () => Promise<unknown>): [(event?: Event) => void, boolean, string] {
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState('');
  const run = (event?: Event) => {
    event?.preventDefault();
    setBusy(true);
    setProblem('');
    action().catch(error => setProblem(messageOf(error))).finally(() => setBusy(false));
  };
  return [run, busy, problem];
}

/** Whether live queries have lost the server, so that their rows may be old. */
export function useOffline(): boolean {
  const [offline, setOffline] = useState(link.offline);
  useEffect(() => {
    setOffline(link.offline);
    link.watchers.add(setOffline);
    return () => { link.watchers.delete(setOffline); };
  }, []);
  return offline;
}

/**
 * [rows, problem, again]: the rows of a statement, asked for anew every so many seconds. `readOnly` keeps typed parts of it from writing.
 * When the statement changes, the former rows stay until the new ones come, unless `owner` has changed too.
 */
export function useRows(sql: string | null, seconds = 0, readOnly = true, owner = ''): [Rows | null, string, () => void] {
  const [last, setLast] = useState<{rows: Rows; owner: string} | null>(null);
  const [problem, setProblem] = useState('');
  const current = useRef(sql);
  current.current = sql;
  const ask = useCallback(() => {
    if (sql === null) return;
    db.sql(sql, undefined, {read_only: readOnly}).then(answer => {
      if (current.current !== sql) return;
      setLast({rows: answer, owner});
      setProblem('');
    }, error => { if (current.current === sql) setProblem(messageOf(error)); });
  }, [sql]);
  useEffect(() => {
    ask();
    if (!seconds) return;
    const timer = setInterval(() => { if (!document.hidden) ask(); }, seconds * 1000);
    return () => clearInterval(timer);
  }, [ask, seconds]);
  return [last?.owner === owner ? last.rows : null, problem, ask];
}

interface GridProps {
  caption: string;
  columns: Column[];
  rows: Row[];
  /** A key for each row, and the class of one that has just changed. */
  keyOf?: (row: Row) => string;
  fresh?: (row: Row) => string | undefined;
  order?: {by: string; descending: boolean};
  sort?: (column: string) => void;
  open?: (row: Row) => void;
  actions?: (row: Row) => ComponentChildren;
  /** The columns that tell rows with actions apart; else the first. A focused button stays with its row when others come and go. */
  identity?: string[];
  /** What stands in a cell in the place of its text; null: the text. */
  cell?: (column: Column, value: unknown) => ComponentChildren;
}

export function Grid({caption, columns, rows, keyOf, fresh, order, sort, open, actions, identity, cell}: GridProps) {
  if (actions) keyOf ??= row => (identity ?? [columns[0].name]).map(name => row[name]).join('\n');
  const direction = (column: Column) =>
    order?.by !== column.name ? undefined : order.descending ? 'descending' : 'ascending';
  return (
    <div class="grid" tabIndex={0} role="region" aria-label={caption}>
      <table>
        <caption class="hidden">{caption}</caption>
        <thead>
          <tr>
            {columns.map(column => (
              <th key={column.name} scope="col" aria-sort={direction(column)} class={isNumeric(column) ? 'number' : undefined}>
                {sort ? <button type="button" onClick={() => sort(column.name)}>{column.name}</button> : column.name}
                {column.flags?.includes('pk') && <small> key</small>}
              </th>
            ))}
            {(open || actions) && <th scope="col"><span class="hidden">Actions</span></th>}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, i) => (
            <tr key={keyOf?.(row) ?? i} class={fresh?.(row)}>
              {columns.map(column => {
                const text = shown(column, row[column.name]);
                return (
                  <td key={column.name} class={isNumeric(column) ? 'number' : undefined} title={text.length > 60 ? text.slice(0, 2000) : undefined}>
                    {row[column.name] === null ? <i>null</i> : cell?.(column, row[column.name]) ?? text.slice(0, 500)}
                  </td>
                );
              })}
              {(open || actions) && (
                <td class="actions">{open && <button type="button" onClick={() => open(row)}>Open</button>}{actions?.(row)}</td>
              )}
            </tr>
          ))}
        </tbody>
      </table>
      {rows.length === 0 && <p class="empty">No rows</p>}
      {(rows as Partial<Rows>).truncated && <p class="state">A limit of the server has cut the answer after {rows.length} rows.</p>}
    </div>
  );
}

/** A titled table of what a statement answers, kept up to date. */
export function Listing({title, sql, seconds = 5, actions, identity}: {
  title: string; sql: string; seconds?: number; identity?: string[]; actions?: (row: Row, again: () => void, all: Row[]) => ComponentChildren;
}) {
  const [rows, problem, again] = useRows(sql, seconds);
  return (
    <section>
      <h2>{title}</h2>
      <Problem text={problem} />
      {rows && problem && <p><strong>These rows are from before the error, and may be wrong now.</strong></p>}
      {rows && <Grid caption={title} columns={visible(rows.columns)} rows={rows} identity={identity} actions={actions && (row => actions(row, again, rows))} />}
    </section>
  );
}

/** A button that does something with the server, asks first where that cannot be undone, and says what went wrong. */
export function Act({label, ask, action, done}: {label: string; ask?: string; action: () => Promise<unknown>; done?: () => void}) {
  const [run, busy, problem] = useAction(async () => {
    if (ask && !window.confirm(ask)) return;
    await action();
    done?.();
  });
  return <><button type="button" disabled={busy} onClick={run}>{label}</button><Problem text={problem} /></>;
}

/** It stays open while it is `busy`, so that the user sees the outcome. */
export function Dialog({title, close, busy, children}: {title: string; close: () => void; busy?: boolean; children: ComponentChildren}) {
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  useEffect(() => { element.current?.showModal(); }, []);
  return (
    <dialog ref={element} onClose={() => busy ? element.current?.showModal() : close()} aria-labelledby={id}>
      <h2 id={id}>{title}</h2>
      {children}
    </dialog>
  );
}
