/** KalamDB from browsers and Node: SQL, and queries that stay up to date. kalam.d.ts describes it. */

export class KalamError extends Error {
  constructor(message, code, status = 0, details) {
    super(message);
    Object.assign(this, {name: 'KalamError', code, status, details});
  }
}

export const connect = (options = {}) => new Database(options);

const MOST_REFUSALS = 3;  // of new tokens, one after the other
const MIN_PAUSE = 250, MAX_PAUSE = 15000;  // ms between two tries to reach the server
const PAUSE = 1000;  // ms before a query that failed for the moment is tried again
const RENEW_BEFORE = 60000;  // ms before a token expires
const SILENCE = 20000;  // ms without a message before the server is asked whether it is there
const PATIENCE = 30000;  // ms until a login counts as lost
const PAGE = 1000;  // rows
const RETRIES = 20;  // queries in one PAUSE; each takes two of the 50 messages that a server allows

async function reading(url, answer) {
  try {
    return await answer;
  } catch (error) {
    if (error.name === 'AbortError') throw error;
    throw new KalamError(`${new URL(url).origin} cannot be reached`, 'UNREACHABLE');
  }
}

async function answerOf(response, isGood) {
  const text = await reading(response.url, response.text());
  let answer = {};
  try { answer = JSON.parse(text); } catch {}  // a proxy's page
  if (isGood(answer)) return answer;
  const {code = answer.code ?? answer.error, message = answer.message ?? answer.error, details} = Object(answer.error);
  throw new KalamError(message ?? `HTTP ${response.status}`, code, response.status, details);
}

function parameter(value) {
  if (value instanceof Blob || value instanceof ArrayBuffer || value instanceof DataView) throw new TypeError('Bytes go into {files}, or into args as a Uint8Array');
  if (value instanceof Uint8Array) return `\\x${Array.from(value, byte => byte.toString(16).padStart(2, 0)).join('')}`;
  return value instanceof Date ? value.toISOString() : typeof value === 'bigint' || typeof value === 'number' && !isFinite(value) ? `${value}`
    : ArrayBuffer.isView(value) ? `[${value.join()}]` : Object(value) === value ? JSON.stringify(value, (_, part) => typeof part === 'bigint' ? `${part}` : part) : value;
}

function formOf(fields, files) {
  const form = new FormData();
  for (const [name, value] of Object.entries(fields)) if (value != null) form.set(name, parameter(value));
  for (let [name, file] of Object.entries(files)) {
    if (file instanceof ArrayBuffer || ArrayBuffer.isView(file)) file = new Blob([file]);
    if (!(file instanceof Blob)) throw new TypeError(`files.${name} is not a Blob or bytes`);
    form.set(`file:${name}`, file);
  }
  return form;
}

/** Of a token: `sub` is its account, and `sid` its login, of which an access token has the beginning. */
function claimsOf(token) {
  try { return JSON.parse(atob(token.split('.')[1].replace(/-/g, '+').replace(/_/g, '/'))); } catch { return {}; }  // the server refuses it
}

const loggedOut = () => new KalamError('Not logged in', 'unauthorized', 401);

class Database {
  #asked = 0;  // logins and logouts; only the last one counts
  #changes = 0;  // those of them that took effect, and logins in another tab
  #options;
  #base;
  #token;  // {access, refresh, until}
  #renewing;
  #left = false;  // after a logout, even one that has not reached the server, only a login gets a token
  #connection;
  #queries = new Map();  // by id
  #count = 0;
  #watchers = new Set();
  #tabs;  // tells the other tabs of a browser of a logout
  user = null;

  constructor(options) {
    this.#options = options;
    this.#base = new URL(options.url ?? location.origin).href.replace(/\/$/, '');
    if (!globalThis.document) return;
    this.#tabs = new BroadcastChannel(this.#key);
    this.#tabs.unref?.();  // Node would wait for it
    this.#tabs.onmessage = ({data: ended}) => {
      const {sid} = claimsOf(this.#token?.access);
      if (sid && ended.startsWith(sid)) this.#leave();
    };
  }

  get #key() { return `kalamdb ${this.#base}`; }

  // Another tab may have stored a newer one.
  get #refresh() { return this.#options.storage?.getItem(this.#key) ?? this.#token?.refresh; }

  onUser(watcher) {
    this.#watchers.add(watcher);
    return () => { this.#watchers.delete(watcher); };
  }

  #setUser(user) {
    const changes = user?.id !== this.user?.id;
    this.user = user;
    if (changes) this.#watchers.forEach(watcher => queueMicrotask(() => watcher(user)));
  }

  async login(user, password) {
    return this.#logIn('login', {user, password});
  }

  /** With `ticket` where an invitation is needed. */
  async signUp(user, password, more) {
    return this.#logIn('signup', {user, password, ...more});
  }

  async #logIn(what, body) {
    const turn = ++this.#asked;
    const answer = await this.#auth(what, body);
    if (turn !== this.#asked) throw loggedOut();
    this.#options = {...this.#options, token: undefined};
    this.#left = false;
    return this.#enter(answer);
  }

  #enter(answer) {
    this.#take(answer);
    this.#changeUser();
    return this.user;
  }

  /** Live queries go on with what the new user may see. */
  #changeUser() {
    ++this.#changes;
    this.#connection?.end();
    this.#queries.forEach(query => query.forget());
    if (this.#queries.size) this.#connect();
  }

  #connect() {
    if (!this.#connection || this.#connection.stopped) this.#connection = new Connection(this, this.#base, this.#queries, this.#options.onStatus);
  }

  async logout() {
    const token = this.#refresh;
    this.#leave();
    this.#tabs?.postMessage(claimsOf(token).sid ?? '');
    await this.#auth('logout', undefined, token);
  }

  #leave() {
    this.close();
    ++this.#asked;
    ++this.#changes;
    this.#options = {...this.#options, token: undefined};
    this.#left = true;
    this.#token = null;
    this.#setUser(null);
    this.#options.storage?.removeItem(this.#key);
  }

  close() {
    this.#queries.forEach(query => query.stop());
  }

  async sql(text, args, options) {
    const {results, transaction} = await this.ask(text, args, options);
    const all = results.map(result => this.#rowsOf(result));
    // The server moves the counts of writes to the end, so the last result may not be the last statement's.
    const last = results.findLast(result => result.schema?.length) ?? results.at(-1);
    const whole = {...last, job_ids: all.flatMap(rows => rows.jobs), namespace_id: all.findLast(rows => rows.namespace)?.namespace};
    return Object.defineProperties(results.length === 1 ? all[0] : this.#rowsOf(whole), {results: {value: all}, transaction: {value: transaction}});
  }

  async ask(text, args, {namespace = this.#options.namespace, signal, files, ...more} = {}) {
    const fields = {namespace_id: namespace, ...more, sql: text, params: args?.map(parameter)};
    const request = files ? {body: formOf(fields, files)} : {body: JSON.stringify(fields), headers: {'content-type': 'application/json'}};
    return answerOf(await this.#fetch('api/sql', {method: 'POST', signal, ...request}), answer => answer.status === 'success');
  }

  async file(table, cell, {user, ...request} = {}) {
    if (!cell) throw new TypeError('The cell has no file');
    const {sub, id} = typeof cell === 'string' ? JSON.parse(cell) : cell;
    const names = typeof table === 'string' ? table.split('.') : table;
    const path = [this.#options.namespace ?? 'default', ...names, sub, id].slice(-4).map(encodeURIComponent).join('/');
    const response = await this.#fetch(`files/${path}${user ? `?user_id=${encodeURIComponent(user)}` : ''}`, request);
    return response.status < 400 ? response : answerOf(response, () => false);
  }

  async #fetch(path, request) {
    const changes = this.#changes;
    const ask = async fresh => {
      const token = await this.token(fresh);
      // What one user began is not sent as the next.
      if (changes !== this.#changes) throw loggedOut();
      return this.#send(path, request, token);
    };
    const response = await ask(false);
    return response.status === 401 && typeof this.#options.token !== 'string' ? ask(true) : response;
  }

  #send(path, request, token) {
    const url = `${this.#base}/v1/${path}`;
    // A browser repeats a request whose connection breaks. By the nonce the server knows that it must not run again.
    return reading(url, fetch(url, {...request, headers: {...request.headers, ...(token && {authorization: `Bearer ${token}`, 'x-request-nonce': Math.random()})}}));
  }

  live(text, show, options = {}) {
    const id = `q${++this.#count}`;
    const query = new LiveQuery(this, id, text, show, options, options.namespace ?? this.#options.namespace);
    query.send = message => this.#connection.send(message);
    query.stop = () => {
      if (!this.#queries.delete(id)) return;
      query.stopped = true;
      query.end();
      if (!this.#queries.size) this.#connection.end();
    };
    this.#queries.set(id, query);
    this.#connect();
    if (this.#connection.ready) query.begin();
    return query.stop;
  }

  async token(fresh = false) {
    const {token} = this.#options;
    if (typeof token === 'string') return token;
    if (fresh || !this.#token || Date.now() > this.#token.until - RENEW_BEFORE) {
      this.#renewing ??= this.#renew().finally(() => { this.#renewing = undefined; });
      // A token that has not expired is still good while the server refuses a new one.
      await this.#renewing.catch(error => { if (fresh || !(Date.now() < this.#token?.until)) throw error; });
    }
    return this.#token.access;
  }

  async #renew() {
    const {token, password} = this.#options;
    // After the login of somebody else, the password of the options is no longer used.
    const user = this.#changes && this.user?.id !== this.#options.user ? undefined : this.#options.user;
    if (this.#left) throw loggedOut();
    const changes = this.#changes;
    const auth = async (...request) => {
      const answer = await (token ? token() : this.#auth(...request));
      // A late answer must not bring the former login back.
      if (changes !== this.#changes) throw loggedOut();
      return answer;
    };
    if (token) {
      const former = this.#token;
      this.#token = {access: await auth(), until: Infinity};
      if (former && claimsOf(former.access).sub !== claimsOf(this.#token.access).sub) this.#changeUser();
      return;
    }
    if (this.#token || user === undefined) {  // in a browser the cookie of an earlier login does as well
      try {
        const answer = await auth('refresh', undefined, this.#refresh);
        // Another tab may have logged in as somebody else.
        return this.user && this.user.id !== answer.user.id ? this.#enter(answer) : this.#take(answer);
      } catch (error) {
        if (error.status !== 401 || changes !== this.#changes) throw error;
        if (user === undefined) {
          this.#token = null;
          this.#setUser(null);
          const ended = new KalamError('Not logged in', error.code, 401);
          for (const query of [...this.#queries.values()]) query.fail(ended);
          throw ended;
        }
      }
    }
    this.#take(await auth('login', {user, password}));
  }

  #take({user, access_token: access, refresh_token: refresh, expires_at: until}) {
    this.#setUser(user);
    this.#token = {access, refresh, until: Date.parse(until)};
    this.#options.storage?.setItem(this.#key, refresh);
  }

  async #auth(what, body, token) {
    const response = await this.#send(`api/auth/${what}`, {method: 'POST', signal: AbortSignal.timeout(PATIENCE), body: JSON.stringify(body), headers: {'content-type': 'application/json'}}, token);
    return answerOf(response, () => response.ok);
  }

  #rowsOf({schema = [], rows = [], row_count: count = 0, message, job_ids, namespace_id, truncated}) {
    // A name that occurs twice becomes id, id_2, as in a live query.
    const taken = new Set();
    schema = schema.map(column => {
      let {name} = column;
      for (let n = 2; taken.has(name); ++n) name = `${column.name}_${n}`;
      taken.add(name);
      return {...column, name};
    });
    const read = schema.map(column => this.reader(column));
    const objects = rows.map(cells => Object.fromEntries(schema.map(({name}, i) => [name, read[i](cells[i])])));
    return Object.defineProperties(objects, {columns: {value: schema}, count: {value: count}, message: {value: message},
      jobs: {value: job_ids ?? []}, namespace: {value: namespace_id}, truncated: {value: truncated}});
  }

  /** Makes cells of this column values of the program. */
  reader({data_type: type}) {
    const {bigints, dates} = this.#options;
    const read = bigints && type === 'BigInt' ? BigInt
      : dates && (type === 'Timestamp' || type === 'DateTime') ? micros => new Date(micros / 1000)
      : dates && type === 'Date' ? days => new Date(days * 864e5)
      : type === 'Bytes' ? bytes => Uint8Array.from(bytes)
      : cell => cell;
    return cell => cell == null ? null : read(cell);
  }
}

/** The way of all live queries to the server: a WebSocket that comes back. */
class Connection {
  #db;
  #base;
  #queries;
  #socket;
  #tell;
  #pause = MIN_PAUSE;
  #timer;
  #refusals = 0;
  #skipped = new Set();  // queries that may have to subscribe again
  ready = false;
  stopped = false;

  constructor(db, base, queries, onStatus = status => status === 'offline' && console.warn(`${base} cannot be reached; trying again`)) {
    let told;
    this.#tell = status => told !== status && onStatus(told = status);
    this.#db = db;
    this.#base = base;
    this.#queries = queries;
    this.#open(false);
  }

  send(message) {
    if (this.ready) this.#socket.send(JSON.stringify(message));
  }

  end() {
    this.stopped = true;
    this.ready = false;
    clearTimeout(this.#timer);
    this.#socket?.close();
  }

  async #open(fresh) {
    let token;
    try {
      token = await this.#db.token(fresh);
    } catch (error) {
      if (this.stopped) return;
      return error.status >= 400 && error.status < 429 ? this.#fail(error) : this.#later(false);
    }
    if (this.stopped) return;
    let socket;
    try {
      socket = this.#socket = new WebSocket(`${this.#base.replace(/^http/, 'ws')}/v1/ws`);
    } catch (error) {
      return this.#fail(error);  // the address is wrong, or forbidden to this page
    }
    socket.onopen = () => socket.send(JSON.stringify({type: 'authenticate', method: 'jwt', token, protocol: {compression: 'none'}}));
    socket.onclose = ({code}) => this.#lose(socket, code === 1008);
    socket.onmessage = ({data}) => {
      if (this.#socket !== socket || this.stopped) return;
      this.#listen(socket);
      // Numbers of 64 bits stay exact as text.
      this.#take(JSON.parse(data.replace(/("batch_control":{[^}]*"last_seq_id":)(\d+)/, '$1"$2"')));
    };
    this.#listen(socket);
  }

  /** A network that is gone closes no socket. */
  #listen(socket) {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.send({type: 'ping', reply: true});
      this.#timer = setTimeout(() => {
        socket.close();
        this.#lose(socket, false);
      }, SILENCE / 2);
    }, SILENCE);
  }

  #lose(socket, refused) {
    if (this.#socket !== socket || this.stopped) return;
    this.#socket = undefined;
    this.ready = false;
    this.#later(refused);
  }

  #later(refused) {
    if (this.stopped) return;
    // A new token can be revoked before it arrives. Several refusals in a row are final.
    this.#refusals = refused ? this.#refusals + 1 : 0;
    if (this.#refusals > MOST_REFUSALS) return this.#fail(new KalamError('The server refuses the token', 'UNAUTHORIZED', 401));
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#open(refused), this.#pause * (0.5 + Math.random() / 2));
    this.#pause = Math.min(this.#pause * 2, MAX_PAUSE);
    this.#tell('offline');
  }

  #fail(error) {
    this.end();  // a callback that subscribes again needs a new connection
    for (const query of [...this.#queries.values()]) query.fail(error);
  }

  #retrySome() {
    let left = RETRIES;
    for (const query of this.#skipped) {
      this.#skipped.delete(query);
      if (!this.stopped && query.retry() && !--left) break;
    }
    if (this.#skipped.size) setTimeout(() => this.#retrySome(), PAUSE);
  }

  #take(message) {
    const id = message.subscription_id;
    // Too many messages at once: the server has skipped some.
    if (id === 'rate_limit') {
      if (!this.#skipped.size) setTimeout(() => this.#retrySome(), PAUSE);
      return this.#queries.forEach(query => this.#skipped.add(query));
    }
    if (message.type === 'subscription_ack') {
      this.#pause = MIN_PAUSE;
      this.#refusals = 0;
      this.#tell('online');
    }
    if (message.type !== 'auth_success') return this.#queries.get(id?.split('.')[0])?.take(message);
    this.ready = true;
    this.#queries.forEach(query => query.begin());
  }
}

// Of two _seq. A row that was read from a view has none, and counts as the oldest.
const isLater = (a = '', b = '') => a.length > b.length || (a.length === b.length && a > b);
// A text begins with an escape, and keeps no blank and no sign: where its place is misjudged, it is a syntax error and never SQL.
const escaped = char => `\\u${char.charCodeAt().toString(16).padStart(4, 0)}`;
const quoted = value => typeof value === 'boolean' || value === null ? `${value}`
  : typeof value === 'bigint' || Number.isFinite(value) ? `(${value})`  // -(-1), not --1
  : `E'${`${parameter(value)}`.replace(/^[\0-\x7f]|\s|[^\w\x80-\uffff]/g, escaped)}'`;
// Comments, quoted parts and words, as the server reads them; the last group is the number of a placeholder.
const TOKEN = /--[^\n\r]*|\/\*|[eE]'(?:[^'\\]|\\[^]|'')*'|'[^']*'|"[^"]*"|`[^`]*`|\$((?!\d)[\w\x80-\uffff]*)\$[^]*?\$\1\$|[a-zA-Z_\x80-\uffff][\w$\x80-\uffff]*|\$(\d+)/g;

/** The text without its comments, and with `args` in the places of $1, $2. */
function withValues(text, args) {
  let made = '', at = 0;
  for (let token; TOKEN.lastIndex = at, token = TOKEN.exec(text);) {
    const [all, , n] = token;
    made += text.slice(at, token.index);
    at = TOKEN.lastIndex;
    for (let depth = +(all === '/*'); depth;) {
      const mark = /\/\*|\*\//.exec(text.slice(at));
      if (!mark) return `${made}/*`;
      at += mark.index + 2;
      depth += mark[0] === '/*' ? 1 : -1;
    }
    // The server reports a placeholder without a value.
    made += /^(--|\/\*)/.test(all) ? ' ' : n - 1 in args ? ` ${quoted(args[n - 1] ?? null)} ` : all;
  }
  return made + text.slice(at);
}

const names = columns => columns.map(({name}) => name);
const keysOf = columns => columns.filter(({flags}) => flags?.includes('pk'));

/**
 * The rows of one query. All of them come with the subscription. Of a window (`last`, `first`) only changes do: its rows are read by
 * SQL, again whenever one left that another takes the place of. Of a query that joins, groups or orders the server sends the whole
 * answer with each acknowledgement.
 */
class LiveQuery {
  #db;
  #id;
  #text;
  #namespace;
  #show;
  #options;
  #descending;
  #size;  // of a window
  #rows = new Map();  // {seq, cells, row, rank} by key; `cells` stay as they came, whatever the application does to `row`
  #seq;  // the highest that was seen; undefined: everything has to be read
  #turn = 0;  // each subscription has an id of its own: what comes late for a former one is not for this one
  #acked = false;
  #whole = false;  // the server keeps the whole answer
  #halfway = false;  // more changes of the same run will come
  #schema;  // of the last acknowledgement
  #hiddenKeys;  // of a window: the columns of the key, where the query names none
  #columns = [];  // {name, read}
  #keys = [];
  #order = [];  // columns that make the rank of a row
  #complete = false;  // all rows have been read
  #more = false;  // the table has rows that are not in the window
  #stale = false;  // the window has to be read again: a row left or has a lower rank than before, or reading it broke off
  #readUpTo;  // the window was read after this change: earlier ones must not bring a row back
  #missed;  // what came while the window is being read
  #shown = new Map();  // the entries of #rows that #show got last
  #planned = false;
  #tries;  // that are left against a limit; none before the query was live

  constructor(db, id, text, show, options, namespace) {
    this.#db = db;
    this.#id = id;
    this.#namespace = namespace;
    this.#show = show;
    // Rows are kept ascending; what is shown first is then at their end.
    const [orderBy, direction] = options.orderBy?.split(/\s+(?=(?:asc|desc)$)/i) ?? [];
    this.#descending = /desc/i.test(direction);
    this.#options = {...options, orderBy, ...(this.#descending && {first: options.last, last: options.first})};
    this.#size = options.last ?? options.first;
    // A subscription has no parameters.
    this.#text = withValues(text, options.args ?? []).replace(/[\s;]+$/, '');
  }

  get #subscription() { return `${this.#id}.${this.#turn}`; }

  begin() {
    this.#stale ||= !!this.#missed;
    this.#missed = undefined;
    if (this.#whole || !this.#complete && this.#size) this.#seq = undefined;
    if (!this.#seq) {
      this.#rows = new Map();
      this.#complete = false;
    }
    ++this.#turn;
    this.#acked = false;
    const options = this.#seq ? {batch_size: PAGE, from: this.#seq} : this.#size ? undefined : {batch_size: PAGE};
    this.send({type: 'subscribe', subscription: {id: this.#subscription, sql: this.#text, namespace: this.#namespace, replaces: true, options}});
  }

  end() { this.send({type: 'unsubscribe', subscription_id: this.#subscription}); }

  /** Everything has to be read anew. */
  forget() {
    this.#seq = this.#readUpTo = this.#hiddenKeys = this.#missed = undefined;
    this.#complete = false;
  }

  /** Whether it had to subscribe again. */
  retry() {
    if (this.stopped || this.#acked) return false;
    this.end();
    this.begin();
    return true;
  }

  #again() {
    this.#acked = false;
    setTimeout(() => this.retry(), PAUSE);
  }

  fail(error) {
    this.stop();
    (this.#options.onError ?? console.error)(error);
  }

  take(message) {
    const {type, code, schema, batch_control: batch} = message;
    if (message.subscription_id !== this.#subscription) return;
    // The columns may have changed while the connection was away.
    const altered = type === 'subscription_ack' && this.#seq && JSON.stringify(schema) !== JSON.stringify(this.#schema);
    if (type === 'error' && code === 'RESUME_TOO_OLD' || type === 'schema_change' || altered) {
      this.forget();
      this.end();
      return this.begin();
    }
    // After a break, the server may still count the subscriptions of the former connection.
    if (type === 'error') return code === 'BATCH_FETCH_FAILED' || /_LIMIT_/.test(code) && this.#tries-- ? this.#again() : this.fail(new KalamError(message.message, code));
    if (type === 'subscription_ack') {
      this.#acked = true;
      this.#tries = 30;
      if (this.#whole = message.replaces) {
        this.#rows = new Map();
        this.#complete = false;
      }
      return this.#describe(schema);
    }
    this.#missed?.push(message);
    this.#apply(message);
    this.#halfway = message.has_more;
    if (batch?.has_more) this.send({type: 'next_batch', subscription_id: this.#subscription, last_seq_id: batch.last_seq_id});
    // Rows from before a new policy or role are no position to resume from.
    if (batch?.status === 'ready' && this.#seq && isLater(batch.last_seq_id ?? this.#seq, this.#seq)) this.#seq = batch.last_seq_id;
    if (batch?.status === 'ready' && (this.#whole || !this.#size)) this.#complete = true;
    this.#fit();
    this.#plan();
  }

  #describe(schema) {
    const {last, orderBy = names(schema).includes('_order') ? '_order' : last && '_seq'} = this.#options;
    this.#columns = schema.filter(({name}) => !/^_(deleted|order|key\d*)$/.test(name)).map(column => ({name: column.name, read: this.#db.reader(column)}));
    this.#schema = schema;
    schema = schema.concat(this.#hiddenKeys ?? []);
    this.#keys = names(keysOf(schema));
    this.#order = [orderBy, ...this.#keys].filter(Boolean).map(name => {
      const type = name === '_seq' ? 'BigInt' : schema.find(column => column.name === name)?.data_type;
      if (!type) this.fail(new KalamError(`The query has no column '${name}' to order by`, 'INVALID_OPTION'));
      return {name, rank: type === 'BigInt' ? BigInt : type?.Decimal ? Number : type === 'Text' ? byCodePoint : cell => cell};
    });
    if (this.#size && !this.#whole && !this.#complete && !this.stopped) this.#read();
  }

  /** Reads the window. What changes meanwhile is put on top of it. */
  async #read() {
    const missed = this.#missed = [];
    const order = names(this.#order).map(name => `"${name}" ${this.#options.last ? 'DESC' : 'ASC'}`).join(', ') || '_seq';
    const all = this.#text.replace(/^\s*select\s[^]*?\sfrom\s/i, 'SELECT * FROM ');
    const ask = sql => this.#db.ask(sql, undefined, {namespace: this.#namespace});
    try {
      if (!this.#hiddenKeys && !keysOf(this.#schema).length) {
        const {results: [{schema}]} = await ask(`${all} LIMIT 0`);
        if (this.#missed !== missed || this.stopped) return;
        this.#hiddenKeys = keysOf(schema);
        this.#complete = false;
        return this.#describe(this.#schema);
      }
      const {results: [{schema, rows, truncated}]} = await ask(`${all} ORDER BY ${order} LIMIT ${this.#size}`);
      if (this.#missed !== missed || this.stopped) return;
      if (truncated) return this.fail(new KalamError('The server refuses so many rows', 'INVALID_OPTION'));
      if (!this.#keys.length && !names(schema).includes('_seq')) return this.fail(new KalamError('The query has no key', 'INVALID_OPTION'));
      this.#missed = undefined;
      this.#rows = new Map();
      const seen = this.#seq;
      this.#seq = undefined;
      for (const cells of rows) this.#put(Object.fromEntries(schema.map(({name}, i) => [name, cells[i]])));
      this.#readUpTo = this.#seq;
      this.#seq ??= seen;
      this.#more = this.#rows.size === this.#size;  // events with one key are one row
      for (const message of missed) this.#apply(message);
      this.#complete = true;
      this.#fit();
      this.#plan();
    } catch (error) {
      if (this.#missed !== missed || this.stopped) return;
      if (error.status >= 400 && error.status < 429) return this.fail(error);
      setTimeout(() => this.#missed === missed && !this.stopped && this.#read(), PAUSE);
    }
  }

  #apply({change_type: type, rows = [], old_values: old = []}) {
    if (type !== 'delete') return rows.forEach(raw => this.#readUpTo && !isLater(raw._seq, this.#readUpTo) || this.#put(raw));
    for (const raw of old) {
      const key = this.#see(raw);
      const known = this.#rows.get(key);
      if (!known || isLater(known.seq, raw._seq)) continue;
      this.#rows.delete(key);
      this.#stale ||= this.#more;  // a row from outside the window may come, and need not be the next one
    }
  }

  #put(raw) {
    const key = this.#see(raw);
    const known = this.#rows.get(key);
    if (known && !isLater(raw._seq, known.seq)) return;
    const row = Object.fromEntries(this.#columns.map(({name, read}) => [name, read(raw[name])]));
    const rank = this.#order.map(({name, rank}) => raw[name] == null ? null : rank(raw[name]));
    const entry = {seq: raw._seq, cells: this.#columns.map(({name}) => [name, raw[name]]), row, rank};
    if (known && (this.#options.last ? compare(entry, known) : compare(known, entry)) < 0) this.#stale = true;
    this.#rows.set(key, entry);
  }

  /** The key of a row that came. */
  #see(raw) {
    if (!this.#seq || isLater(raw._seq, this.#seq)) this.#seq = raw._seq;
    // The key comes with every row, also when the query does not name it.
    if (!this.#keys.length) this.#keys = Object.keys(raw).filter(name => !/^_(?!row_id$)/.test(name) && !names(this.#columns).includes(name));
    if (!this.#keys.length && !this.#whole) return raw._seq;  // an event of a STREAM table
    return JSON.stringify(this.#keys.map(name => raw[name]));
  }

  #fit() {
    const size = this.#size;
    if (!size || this.#whole || !this.#complete || this.#missed) return;
    const stale = this.#stale;
    this.#stale = false;
    if (this.#rows.size > size) {
      this.#more = true;
      this.#rows = new Map(this.#sorted());
    } else if (!this.#more || this.#rows.size === size && !stale) {
      return;
    }
    if (stale || this.#rows.size < size) this.#read();
  }

  #sorted() {
    const rows = [...this.#rows].sort(([, a], [, b]) => compare(a, b));
    return this.#options.last ? rows.slice(-this.#size) : rows.slice(0, this.#size);
  }

  /** One call for all that comes in one go. */
  #plan() {
    if (!this.#complete || this.#planned) return;
    this.#planned = true;
    setTimeout(() => {
      this.#planned = false;
      if (this.stopped || !this.#complete || this.#halfway) return;
      const before = this.#shown, changes = [];
      const rows = [...this.#shown = new Map(this.#sorted())].map(([key, {cells, row}]) => {
        const known = before.get(key);
        before.delete(key);
        if (!known) changes.push({type: 'insert', row});
        else if (known.cells !== cells && JSON.stringify(known.cells) !== JSON.stringify(cells)) changes.push({type: 'update', row, old: known.row});
        return row;
      });
      before.forEach(({row}) => changes.push({type: 'delete', row}));
      this.#show(this.#descending ? rows.reverse() : rows, changes);
    });
  }
}

// SQL compares code points. In UTF-16 the surrogates stand before \ue000, so this moves the units from there on before them.
const byCodePoint = cell => cell.replace(/[\ud7ff\ue000-\uffff]/g, '\ud7ff$&');

/** As ORDER BY does: null comes last. */
const compare = ({rank: a}, {rank: b}) => a.reduce((order, x, i) => {
  const y = b[i];
  return order || (x === null) - (y === null) || (x > y) - (x < y);
}, 0);
