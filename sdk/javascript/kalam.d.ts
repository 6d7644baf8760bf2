/** KalamDB from browsers and Node 26+: SQL, and queries that stay up to date. */

export interface ConnectOptions {
  /** The server's address; in a browser the one that the page came from. */
  url?: string;
  /**
   * An access token, or what gets a new one. Without it `user` and `password` log in, and without these a page of the server's origin goes on
   * with the login it has (`Database.login`).
   */
  token?: string | (() => string | Promise<string>);
  user?: string;
  password?: string;
  /** Of table names without one. */
  namespace?: string;
  /** BIGINT as BigInt. Otherwise it is text, which is exact as well. */
  bigints?: boolean;
  /** TIMESTAMP, DATETIME and DATE as Date, in UTC. Otherwise they are microseconds, or days, since 1970. */
  dates?: boolean;
  /** Keeps the login for the next page, where the server's cookie does not: `sessionStorage` or `localStorage`. */
  storage?: {getItem(key: string): string | null; setItem(key: string, value: string): void; removeItem(key: string): void};
  /** Live queries have reached the server, or lost it and try again. */
  onStatus?: (status: 'online' | 'offline') => void;
}

export type Value = string | number | boolean | bigint | null | Date | Uint8Array | number[] | unknown[];
export type Row = Record<string, any>;
/** Objects and arrays are sent as JSON, which suits JSON and EMBEDDING columns. A Uint8Array is for BYTES. */
export type Parameter = string | number | boolean | bigint | null | Date | object;

export interface Column {
  name: string;
  /** `'BigInt'`, `'Text'`, ... or an object for types with parameters: `{Decimal: {precision: 10, scale: 2}}`. */
  data_type: string | Record<string, any>;
  index: number;
  /** `'pk'` primary key, `'nn'` not null, `'uq'` unique. */
  flags?: string[];
}

/** The rows of a statement, and beside them what else the server said. Of several statements it is the last one that has columns, or else the last result. */
export interface Rows<R = Row> extends Array<R> {
  columns: Column[];
  /** Rows read or changed. */
  count: number;
  /** A limit of the server has cut the rows: there are more. */
  truncated?: true;
  message?: string;
  /** Ids of the jobs that the statement has started. */
  jobs: string[];
  /** What USE has chosen, for `SqlOptions.namespace`. */
  namespace?: string;
  /** All statements that had something to say. */
  results: Rows[];
  /** For `SqlOptions.transaction`. */
  transaction?: string;
}

export interface SqlOptions {
  namespace?: string;
  signal?: AbortSignal;
  /** Uploads: `{cat: file}` for `FILE("cat")` in one INSERT or UPDATE. Not with `transaction`. */
  files?: Record<string, Blob | ArrayBuffer | ArrayBufferView>;
  /** All statements of the text take effect, or none. DDL is refused: it needs a transaction of several requests. */
  atomic?: boolean;
  /** A statement that would change anything is refused. Not with `files`. */
  read_only?: boolean;
  /** `'begin'`, then what `Rows.transaction` was, until COMMIT or ROLLBACK. */
  transaction?: string;
}

export interface LiveOptions {
  /** Of table names without one. */
  namespace?: string;
  /** Values of $1, $2, ... */
  args?: Parameter[];
  /** The column that rows are sorted by, the lowest first unless it is like 'id DESC'; otherwise by the query's ORDER BY, or their key. */
  orderBy?: string;
  /** Only so many rows: those at the end of that order. Without `orderBy` those that changed last. */
  last?: number;
  /** Likewise, at the beginning. */
  first?: number;
  /** The query has ended for this reason. What can pass is not told: the connection comes back by itself. */
  onError?: (error: KalamError) => void;
}

export interface Change<R = Row> {
  type: 'insert' | 'update' | 'delete';
  /** As it is now, or as it was before it was deleted. */
  row: R;
  /** Of an update: as it was. */
  old?: R;
}

export interface User {
  id: string;
  role: 'user' | 'service' | 'dba' | 'system';
  email: string | null;
}

export class Database {
  /** Who is logged in, once this object asked the server. */
  readonly user: User | null;
  /** Calls `watcher` when somebody else is logged in, or nobody any more. Returns what ends that. */
  onUser(watcher: (user: User | null) => void): () => void;
  sql<R = Row>(text: string, args?: Parameter[], options?: SqlOptions): Promise<Rows<R>>;
  /**
   * Calls `show` with all rows of `SELECT ... FROM table [WHERE ...]` now, and with all of them again whenever one changes.
   * `changes` tells how the rows differ from those of the call before; in the first call all are inserts. Returns what ends it.
   */
  live<R = Row>(text: string, show: (rows: R[], changes: Change<R>[]) => void, options?: LiveOptions): () => void;
  /**
   * Downloads the file of a FILE cell. `table`: `'app.photos'` or `['app', 'photos']`. `user`: whose row it is, if not yours.
   * `headers`: a `range`, for example.
   */
  file(table: string | string[], cell: string | {sub: string; id: string},
       options?: {user?: string; signal?: AbortSignal; headers?: Record<string, string>}): Promise<Response>;
  /** On pages of the server's origin the login outlives the page: the next one goes on with it. */
  login(user: string, password: string): Promise<User>;
  /** Makes an account and logs in, where the server lets people do so (`auth.signup`). */
  signUp(user: string, password: string, more?: {email?: string; ticket?: string}): Promise<User>;
  /** Ends live queries, too. */
  logout(): Promise<void>;
  /** An access token that holds, for requests of your own. */
  token(): Promise<string>;
  /** Ends live queries. */
  close(): void;
}

export function connect(options?: ConnectOptions): Database;

/** What the server refused. `status` is 0 when it did not answer. */
export class KalamError extends Error {
  code?: string;
  status: number;
  /** Where the error lies: `line 2, column 8`. */
  details?: string;
}
