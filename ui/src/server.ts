// The server behind this page, and what several parts of the page ask it.
import {connect, KalamError, type Column, type Row, type Rows} from '../../sdk/javascript/kalam.js';

/** Whether live queries have lost the server. Its watchers hear of each change. */
export const link = {offline: false, watchers: new Set<(offline: boolean) => void>()};

export const db = connect({onStatus(status) {
  link.offline = status === 'offline';
  link.watchers.forEach(watcher => watcher(link.offline));
}});

/** Whether a login may be there to go on with: the server keeps it in a cookie, which no script can read. */
export const login = {
  mayBe: () => localStorage.getItem('login') !== null,
  note: (is: boolean) => is ? localStorage.setItem('login', 'yes') : localStorage.removeItem('login')
};

export const isAdmin = () => db.user?.role === 'dba' || db.user?.role === 'system';

export const messageOf = (error: unknown) => {
  if (!(error instanceof KalamError)) return String(error);
  if (error.code === 'FORWARD_FAILED') return 'This node reaches no leader. A cluster needs a majority of its voters.';
  const text = error.message.replace(/^Statement 1 failed: /, '');
  const place = error.details?.match(/^line \d+, column \d+/)?.[0];
  return place ? `${text.replace(/ at Line: \d+, Column: \d+$/, '')} (${place})` : text;
};

/** A name as SQL has it. */
export const name = (...parts: string[]) => parts.map(part => `"${part.replaceAll('"', '""')}"`).join('.');

/** Text as a literal, for statements that take no parameters. */
export const quote = (text: string) => `'${text.replaceAll("'", "''")}'`;

/** Whether the first-run setup is still to be done. Only this machine is told; elsewhere it has been done. */
export async function needsSetup(): Promise<boolean> {
  const response = await fetch('/v1/api/auth/status');
  return response.ok && (await response.json()).needs_setup === true;
}

export async function setUp(user: string, password: string, rootPassword: string, email: string) {
  const response = await fetch('/v1/api/auth/setup', {
    method: 'POST', headers: {'content-type': 'application/json'},
    body: JSON.stringify({user, password, root_password: rootPassword, email: email || undefined})
  });
  if (!response.ok) throw new Error((await response.json().catch(() => null))?.message ?? `HTTP ${response.status}`);
}

export const isNumeric = ({data_type: type}: Column) =>
  typeof type === 'string' ? /^(SmallInt|Int|BigInt|Float|Double)$/.test(type) : 'Decimal' in type;

// JavaScript writes the year 12000 as +012000, which SQL does not read.
const isoText = (millis: number) => new Date(millis).toJSON()?.replace(/^\+0*/, '');

function isoTime(micros: number) {
  const millis = Math.floor(micros / 1000), rest = micros - millis * 1000;
  const text = isoText(millis)?.replace('T', ' ').slice(0, -1);
  if (!text) return String(micros);  // beyond the years that a Date holds
  return rest > 0 ? text + String(rest).padStart(3, '0') : text.replace(/\.000$/, '');
}

/** A cell as people read it. */
export function shown(column: Pick<Column, 'data_type'>, cell: unknown): string {
  if (cell === null || cell === undefined) return '';
  const type = column.data_type;
  if (typeof cell === 'number' && (type === 'Timestamp' || type === 'DateTime')) return isoTime(cell);
  if (typeof cell === 'number' && type === 'Date') return isoText(cell * 864e5)?.split('T')[0] ?? String(cell);
  if (typeof cell === 'number' && type === 'Time') return isoTime(cell).slice(11);
  if (type === 'Bytes') return `\\x${Array.from(cell as Uint8Array, byte => byte.toString(16).padStart(2, '0')).join('')}`;
  return typeof cell === 'object' ? JSON.stringify(cell) : String(cell);
}

/** The other way round: what somebody wrote, as a parameter. The server converts a text, or refuses it. */
export function written(column: Column, text: string | null): string | number | null {
  if (text === null || (text.trim() === '' && column.data_type !== 'Text')) return null;
  const number = isNumeric(column) && column.data_type !== 'BigInt' && typeof column.data_type === 'string';
  return number && !Number.isNaN(Number(text)) ? Number(text) : text;
}

export const visible = (columns: Column[]) => columns.filter(column => !column.name.startsWith('_'));

export type {Column, Row, Rows};
