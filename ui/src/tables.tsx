// Tables with their rows, which stay up to date while one looks at them.
import {useCallback, useEffect, useMemo, useRef, useState} from 'preact/hooks';
import {useLocation} from 'preact-iso/router';
import type {Change} from '../../sdk/javascript/kalam.js';
import {FileCell, FileDialog, fileRefOf, type FileRef} from './files';
import {Dialog, Field, Grid, Problem, useAction, useOffline, useRows} from './parts';
import {db, isAdmin, name, quote, shown, visible, written, type Column, type Row} from './server';

const PAGE = 100;
const RETRY_MILLIS = 5000;
const isSystem = (schema: string) => schema === 'system' || schema === 'information_schema';
const isBuiltIn = (schema: string) => isSystem(schema) || schema === 'dba';

/** A link may be malformed: it then names a table that does not exist. */
function nameInPath(part: string) {
  try { return decodeURIComponent(part); } catch { return part; }
}

export function Tables() {
  const [tables, problem] = useRows('SELECT table_schema, table_name FROM information_schema.tables ORDER BY table_schema, table_name', 10);
  const [find, setFind] = useState('');
  const [schema, table] = useLocation().path.split('/').slice(3).map(nameInPath);
  const groups = useMemo(() => {
    const found = new Map<string, string[]>();
    for (const row of tables ?? []) {
      if (!`${row.table_schema}.${row.table_name}`.includes(find)) continue;
      found.set(row.table_schema, [...(found.get(row.table_schema) ?? []), row.table_name]);
    }
    // What applications made comes first.
    return [...found].sort(([a], [b]) => Number(isBuiltIn(a)) - Number(isBuiltIn(b)));
  }, [tables, find]);
  return (
    <div class="split">
      <nav aria-label="Tables" class={table ? 'list chosen' : 'list'}>
        <Field label="Find a table" value={find} change={setFind} type="search" />
        <Problem text={problem} />
        {groups.map(([group, names]) => (
          <details key={group} open={!isBuiltIn(group) || group === schema || find !== ''}>
            <summary>{group}</summary>
            <ul>
              {names.map(each => (
                <li key={each}>
                  <a href={`/ui/tables/${encodeURIComponent(group)}/${encodeURIComponent(each)}`}
                     aria-current={group === schema && each === table ? 'page' : undefined}>{each}</a>
                </li>
              ))}
            </ul>
          </details>
        ))}
      </nav>
      {table ? <Table key={`${schema}.${table}`} schema={schema} table={table} />
        : <section><h1>Tables</h1><p>Choose a table. Its rows are shown as they are, and change here when they change there.</p></section>}
    </div>
  );
}

interface Order {
  by: string;
  descending: boolean;
}

/** Rows of a window into a table; `fresh` has the keys of those that changed last. */
function useWindow(from: string, order: Order | null, size: number, keys: string[], live: boolean) {
  const [state, setState] = useState<{rows: Row[] | null; refused: boolean}>({rows: null, refused: false});
  const [attempt, setAttempt] = useState(0);
  const fresh = useRef(new Map<string, string>());
  const keyOf = useCallback((row: Row) => JSON.stringify(keys.length > 0 ? keys.map(key => row[key]) : row._seq), [keys]);
  useEffect(() => {
    if (!live) return;
    let turn = 0;
    const show = (rows: Row[], changes: Change[]) => {
      // Two classes by turns: the same one again would not light up again.
      const mark = `fresh${++turn % 2}`;
      fresh.current = new Map(turn > 1 ? changes.filter(({type}) => type !== 'delete').map(({row}) => [keyOf(row), mark]) : []);
      setState({rows: order?.descending ? rows.reverse() : rows, refused: false});
    };
    let timer: ReturnType<typeof setTimeout> | undefined;
    const onError = () => {
      setState({rows: null, refused: true});
      timer = setTimeout(() => setAttempt(attempt + 1), RETRY_MILLIS);  // a table that was dropped may come back
    };
    const stop = db.live(`SELECT * FROM ${from}`, show,
                         {onError, orderBy: order?.by, ...(order?.descending ?? false ? {last: size} : {first: size})});
    return () => {
      clearTimeout(timer);
      stop();
    };
  }, [from, order, size, live, keyOf, attempt]);
  return {...state, keyOf, fresh: (row: Row) => fresh.current.get(keyOf(row))};
}

function Table({schema, table}: {schema: string; table: string}) {
  const full = name(schema, table);
  const [empty, shapeProblem] = useRows(`SELECT * FROM ${full} LIMIT 0`, 5);
  const shape = useMemo(() => empty, [JSON.stringify(empty?.columns)]);  // another one only after an ALTER TABLE
  const [draft, setDraft] = useState('');
  const [filter, setFilter] = useState('');
  const [chosenOrder, setOrder] = useState<Order | null>(null);
  const [size, setSize] = useState(PAGE);
  const [open, setOpen] = useState<Row | 'new' | null>(null);
  const columns = useMemo(() => visible(shape?.columns ?? []), [shape]);
  const order = columns.some(column => column.name === chosenOrder?.by) ? chosenOrder : null;  // its column may have been dropped
  // A table without a key of one column has `_row_id`. Only the events of a STREAM table may have no key.
  const keys = useMemo(() => (shape?.columns ?? []).filter(({flags}) => flags?.includes('pk')).map(column => column.name), [shape]);
  const [ownerDraft, setOwnerDraft] = useState('');
  const [owner, setOwner] = useState('');
  const follows = !isSystem(schema) && shape !== null && !owner;
  // The line break ends a comment in the filter.
  const from = filter ? `${full} WHERE ${filter}\n` : full;
  const followed = useWindow(from, order, size, keys, follows);
  const offline = useOffline();
  const live = follows && !offline && !followed.refused;  // a filter with NOW(), for example, is asked for again and again instead
  // System tables send no changes, and neither do rows of others. Each look at those is in the audit log.
  const sorted = order ? ` ORDER BY ${name(order.by)} ${order.descending ? 'DESC' : 'ASC'}` : '';
  const select = `SELECT * FROM ${from}${sorted} LIMIT ${size}`;
  const [asked, askedProblem, askAgain] = useRows(live || !shape ? null : owner ? `EXECUTE AS USER ${quote(owner)} (${select})` : select, owner ? 0 : 5, true, owner);
  const rows = live ? followed.rows : asked;
  const [everybody] = useRows(isAdmin() && !isSystem(schema) ? `SELECT logical_rows FROM system.tables WHERE table_type = 'user' AND namespace_id = ${quote(schema)}
    AND table_name = ${quote(table)}` : null, 10);
  const problem = shapeProblem || (live ? '' : askedProblem);
  const [file, setFile] = useState<FileRef | null>(null);
  const place = {schema, table, owner};
  const cell = (column: Column, value: unknown) => {
    const ref = column.data_type === 'File' ? fileRefOf(value) : null;
    return ref && <FileCell place={place} file={ref} open={() => setFile(ref)} />;
  };
  const sort = (by: string) => setOrder(order?.by === by && order.descending ? null : {by, descending: order?.by === by});
  return (
    <section>
      <h1><small>{schema}.</small>{table}</h1>
      <form class="bar" onSubmit={event => { event.preventDefault(); setFilter(draft.trim()); }}>
        <Field label="WHERE" value={draft} change={setDraft} placeholder="id > 10 AND body LIKE 'a%'" spellcheck={false} />
        <button>Filter</button>
        {live && <button type="button" onClick={() => setOpen('new')}>New row</button>}
        <span class="state" role="status">{rows ? `${rows.length}${rows.length === size ? '+' : ''} rows${live ? `, live, as ${db.user?.id} sees them` : owner && ` of ${owner}`}` : ''}</span>
      </form>
      <Problem text={problem} />
      {everybody?.[0] && (
        <form class="bar" onSubmit={event => { event.preventDefault(); owner === ownerDraft ? askAgain() : setOwner(ownerDraft); }}>
          <Field label="Rows of the user" value={ownerDraft} change={setOwnerDraft} placeholder={db.user?.id} spellcheck={false} />
          <button>Show</button>
          <span class="state">Every user has rows of their own here. {everybody[0].logical_rows !== null && `All together have ${everybody[0].logical_rows}.`}</span>
        </form>
      )}
      {rows && (live || !problem) && (
        <Grid caption={`Rows of ${schema}.${table}`} columns={columns} rows={rows} keyOf={live ? followed.keyOf : undefined}
              fresh={live ? followed.fresh : undefined} order={order ?? undefined} sort={sort} open={live ? setOpen : undefined} cell={cell} />
      )}
      {rows?.length === size && !problem && <button type="button" onClick={() => setSize(size + PAGE)}>More rows</button>}
      {file && <FileDialog place={place} file={file} close={() => setFile(null)} />}
      {open && <RowDialog full={full} columns={columns} keys={keys} row={open === 'new' ? null : open} close={() => setOpen(null)} />}
    </section>
  );
}

const LINE_BREAK = /\r\n?|\n/g;

/** One row, to be changed, deleted or made. */
function RowDialog({full, row, close, ...shape}: {full: string; columns: Column[]; keys: string[]; row: Row | null; close: () => void}) {
  // As they were when it opened. If a column has gone since, the server refuses the change, and none is left out silently.
  const [{columns, keys}] = useState(shape);
  const before = useMemo(() => Object.fromEntries(columns.map(column => [column.name, row?.[column.name] == null ? null : shown(column, row[column.name])])), []);
  const [texts, setTexts] = useState<Record<string, string | null>>(before);
  // JavaScript rounds the microseconds of a far timestamp, and such a key may name the neighbour. An infinite key arrives as null.
  const isRounded = ({name, data_type: type}: Column) => (type === 'Timestamp' || type === 'DateTime') && keys.includes(name) && !Number.isSafeInteger(row![name]);
  const editable = row === null || (keys.length > 0 && !columns.some(isRounded) && keys.every(key => row[key] !== null));
  const [files, setFiles] = useState<Record<string, File | undefined>>({});
  // Not just truthy: every object has a `constructor`.
  const uploaded = columns.filter(column => files[column.name] instanceof File);
  const typed = columns.filter(column => !uploaded.includes(column) && texts[column.name] !== before[column.name]);
  const changed = [...typed, ...uploaded];
  const condition = (first: number) => keys.map((key, i) => `${name(key)} = $${first + i}`).join(' AND ');
  // As texts, which the server converts to exactly the column's type.
  const keyValues = () => keys.map(key => key in before ? before[key] : row![key]);
  // A textarea has only one kind of line break. The text gets its own back, in their order.
  const withItsBreaks = (column: string) => {
    const breaks = before[column]?.match(LINE_BREAK) ?? [];
    let next = 0;
    return texts[column]?.replace(LINE_BREAK, typed => breaks[next++] ?? breaks.at(-1) ?? typed) ?? null;
  };
  const values = typed.map(column => written(column, withItsBreaks(column.name)));
  const [lastDeleted, setLastDeleted] = useState(false);  // the last action was Delete, not Save
  const [save, saving, saveProblem] = useAction(async () => {
    setLastDeleted(false);
    const names = changed.map(column => name(column.name));
    const places = [...typed.map((_, i) => `$${i + 1}`), ...uploaded.map((_, i) => `FILE("${i}")`)];
    const options = uploaded.length > 0 ? {files: Object.fromEntries(uploaded.map((column, i) => [i, files[column.name]!]))} : {};
    if (row && changed.length > 0) {
      const {count} = await db.sql(`UPDATE ${full} SET ${names.map((each, i) => `${each} = ${places[i]}`).join(', ')} WHERE ${condition(typed.length + 1)}`,
                                   [...values, ...keyValues()], options);
      if (count === 0) throw new Error('No row was changed: it has these values already, is gone, or is not yours to change.');
    }
    if (!row) await db.sql(`INSERT INTO ${full} ${changed.length > 0 ? `(${names.join(', ')}) VALUES (${places.join(', ')})` : 'DEFAULT VALUES'}`, values, options);
    close();
  });
  const [remove, removing, removeProblem] = useAction(async () => {
    if (!window.confirm('Delete this row?')) return;
    setLastDeleted(true);
    const {count} = await db.sql(`DELETE FROM ${full} WHERE ${condition(1)}`, keyValues());
    if (count === 0) throw new Error('No row was deleted: it is gone, or is not yours to delete.');
    close();
  });
  const busy = saving || removing;
  // An input would turn the line breaks of a pasted text into blanks.
  const pasteLines = (column: Column, event: ClipboardEvent) => {
    const pasted = event.clipboardData?.getData('text') ?? '';
    const {value, selectionStart, selectionEnd, readOnly} = event.currentTarget as HTMLInputElement;
    if (column.data_type !== 'Text' || readOnly || !/[\r\n]./.test(pasted)) return;
    event.preventDefault();
    setTexts({...texts, [column.name]: value.slice(0, selectionStart!) + pasted + value.slice(selectionEnd!)});
  };
  return (
    <Dialog title={row ? 'Row' : 'New row'} close={close} busy={busy}>
      <form onSubmit={save}>
        {columns.map(column => (
          <div key={column.name}>
            <Field label={`${column.name} (${typeof column.data_type === 'string' ? column.data_type : Object.keys(column.data_type)[0]})`}
                   value={texts[column.name] ?? ''} lines={/[\r\n]/.test(`${before[column.name]}${texts[column.name]}`)} onPaste={event => pasteLines(column, event)}
                   change={text => setTexts({...texts, [column.name]: text === '' && (!row || column.data_type !== 'Text') ? null : text})}
                   readOnly={!editable || (row !== null && keys.includes(column.name))} placeholder={texts[column.name] !== null ? '' : row ? 'null' : 'default'} />
            {row && editable && column.data_type === 'Text' && !keys.includes(column.name) && (
              <button type="button" aria-label={`Set ${column.name} to NULL`} disabled={texts[column.name] === null}
                      onClick={() => setTexts({...texts, [column.name]: null})}>Set to NULL</button>
            )}
          </div>
        ))}
        {columns.filter(column => editable && column.data_type === 'File').map(column => (
          <label key={column.name} class="field">Upload to {column.name}
            <input type="file" onChange={event => setFiles({...files, [column.name]: event.currentTarget.files?.[0]})} />
          </label>
        ))}
        <Problem text={lastDeleted ? removeProblem : saveProblem} />
        <p class="buttons">
          <button disabled={busy || (row !== null && changed.length === 0)}>Save</button>
          {row && editable && <button type="button" class="danger" disabled={busy} onClick={remove}>Delete</button>}
          <button type="button" disabled={busy} onClick={close}>Cancel</button>
        </p>
      </form>
    </Dialog>
  );
}
