// The SQL editor: CodeMirror with the names of the tables and columns that are there.
import {acceptCompletion, autocompletion, closeBrackets, completeFromList, completionKeymap, type Completion} from '@codemirror/autocomplete';
import {defaultKeymap, history, historyKeymap} from '@codemirror/commands';
import {PostgreSQL, schemaCompletionSource} from '@codemirror/lang-sql';
import {bracketMatching, HighlightStyle, LanguageSupport, syntaxHighlighting} from '@codemirror/language';
import {Compartment, EditorState} from '@codemirror/state';
import {drawSelection, EditorView, highlightSpecialChars, keymap, lineNumbers} from '@codemirror/view';
import {tags} from '@lezer/highlight';
import {db} from './server';

export interface Editor {
  /** What is selected, or everything. */
  chosen(): string;
  text(): string;
  write(text: string): void;
  destroy(): void;
}

const colours = HighlightStyle.define([
  {tag: tags.keyword, color: 'var(--keyword)', fontWeight: '600'}, {tag: [tags.string, tags.special(tags.string)], color: 'var(--string)'},
  {tag: tags.number, color: 'var(--number)'}, {tag: tags.comment, color: 'var(--quiet)', fontStyle: 'italic'}
]);

const WORDS = `SELECT FROM WHERE GROUP ORDER BY HAVING LIMIT OFFSET DISTINCT AS JOIN LEFT ON USING UNION ALL WITH INSERT INTO VALUES UPDATE SET
  DELETE RETURNING CONFLICT DO NOTHING CREATE ALTER DROP TABLE INDEX UNIQUE NAMESPACE USER VIEW POLICY PRIMARY KEY REFERENCES DEFAULT CHECK AND OR NOT
  NULL IS IN LIKE BETWEEN EXISTS CASE WHEN THEN ELSE END ASC DESC TRUE FALSE CAST COUNT SUM MIN MAX AVG COALESCE NOW EXPLAIN ANALYZE BEGIN COMMIT ROLLBACK`
  .split(/\s+/).map((label): Completion => ({label, type: 'keyword', boost: -10}));

/** Completes tables by any part of their names, columns, and the words that one needs every day. */
async function support() {
  const columns = await db.sql('SELECT table_schema, table_name, column_name FROM information_schema.columns ORDER BY ordinal_position');
  const known: Record<string, Record<string, string[]>> = Object.create(null);  // a table may be called `constructor`
  const names = new Map<string, Completion>();
  for (const {table_schema: space, table_name: table, column_name: column} of columns) {
    ((known[space] ??= Object.create(null))[table] ??= []).push(column);
    if (space === 'system' || space === 'information_schema') continue;
    names.set(`${space}.${table}`, {label: `${space}.${table}`, type: 'type', boost: 10});
    names.set(column, {label: column, type: 'property'});
  }
  const {language} = PostgreSQL;
  return new LanguageSupport(language, [
    language.data.of({autocomplete: completeFromList([...names.values(), ...WORDS])}),
    language.data.of({autocomplete: schemaCompletionSource({dialect: PostgreSQL, schema: known})})
  ]);
}

/** A statement without its comments and the semicolons at its end, so that a clause can follow it. */
export function bare(text: string): string {
  let kept = '', at = 0;
  PostgreSQL.language.parser.parse(text).iterate({enter({name, from, to}) {
    if (!name.endsWith('Comment')) return;
    kept += `${text.slice(at, from)} `;
    at = to;
  }});
  return (kept + text.slice(at)).replace(/[\s;]+$/, '');
}

export function createEditor(place: HTMLElement, text: string, run: () => void): Editor {
  // The styles of an editor in a shadow tree need no exception from the page's Content-Security-Policy.
  const root = place.shadowRoot ?? place.attachShadow({mode: 'open'});
  const language = new Compartment();
  const extensions = [
    lineNumbers(), history(), drawSelection(), highlightSpecialChars(), bracketMatching(), closeBrackets(), autocompletion({defaultKeymap: false}),
    // Enter is a new line, whatever is offered at that moment.
    keymap.of([{key: 'Mod-Enter', run: () => { run(); return true; }}, {key: 'Tab', run: acceptCompletion},
               ...completionKeymap.filter(({key}) => key !== 'Enter'), ...historyKeymap, ...defaultKeymap]),
    language.of(PostgreSQL.language), syntaxHighlighting(colours), EditorView.lineWrapping,
    EditorView.contentAttributes.of({'aria-label': 'SQL'}),
    EditorView.theme({
      '&': {color: 'var(--text)', backgroundColor: 'var(--raised)', minHeight: '9em', maxHeight: '40vh'},
      '&.cm-focused': {outline: '2px solid var(--accent)'}, '.cm-scroller': {fontFamily: 'var(--mono)', overflow: 'auto'},
      '.cm-content': {caretColor: 'var(--text)'}, '.cm-cursor': {borderLeftColor: 'var(--text)'},
      '.cm-gutters': {color: 'var(--quiet)', backgroundColor: 'transparent', border: 'none'},
      '.cm-tooltip': {color: 'var(--text)', backgroundColor: 'var(--raised)', border: '1px solid var(--line)'},
      '.cm-tooltip-autocomplete ul li[aria-selected]': {color: 'var(--on-accent)', backgroundColor: 'var(--accent)'},
      '&.cm-focused > .cm-scroller > .cm-selectionLayer .cm-selectionBackground, .cm-selectionBackground': {backgroundColor: 'var(--chosen)'}
    })
  ];
  const view = new EditorView({state: EditorState.create({doc: text, extensions}), parent: root, root});
  support().then(known => view.dispatch({effects: language.reconfigure(known)}), () => {});
  return {
    chosen() {
      const {from, to, empty} = view.state.selection.main;
      return empty ? view.state.doc.toString() : view.state.sliceDoc(from, to);
    },
    text: () => view.state.doc.toString(),
    write(next) {
      if (next) view.dispatch({changes: {from: 0, to: view.state.doc.length, insert: next}});
      view.focus();
    },
    destroy: () => view.destroy()
  };
}
