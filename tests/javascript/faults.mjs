// Tokens that change or fail, and answers that never come. Prints what the library has shown in each case.
//   node faults.mjs URL PASSWORD
import {connect} from '../../sdk/javascript/kalam.js';
import {proxyTo} from './proxy.mjs';

// The library's long waits pass in a tenth of the time.
const {setTimeout: later} = globalThis, {timeout} = AbortSignal;
globalThis.setTimeout = (run, ms, ...more) => later(run, ms >= 10000 ? ms / 10 : ms, ...more);
AbortSignal.timeout = ms => timeout(ms / 10);

const [url, password] = process.argv.slice(2), NOTES = 'SELECT * FROM js.notes', quiet = {onStatus() {}};
const root = connect({url, user: 'root', password});
const create = user => root.sql(`CREATE USER ${user} WITH PASSWORD '${password}' ROLE user`);
const tokenOf = user => connect({url, user, password}).token();
const revoke = user => root.sql(`ALTER USER ${user} LOGOUT`);
const write = (user, id) => root.sql(`EXECUTE AS USER ${user} (INSERT INTO js.notes VALUES (${id}))`);
/** Calls `first` when the query has its rows. Gives the ids once `id` is among them. */
const follow = (db, first, id) => new Promise((done, onError) => db.live(NOTES, rows => {
  if (rows.some(row => row.id === id)) done(rows.map(row => row.id));
  first?.();
  first = undefined;
}, {onError}));

const cases = {
  async otherAccount(user) {
    const other = `${user}b`;
    await create(other);
    await write(other, 2);
    await write(user, 1);
    let current = user;
    return follow(connect({url, token: () => tokenOf(current), ...quiet}), async () => {
      current = other;
      await revoke(user);
      await write(other, 3);
    }, 3);
  },

  async subscribesOnError(user) {
    let refuses = false;
    const db = connect({url, ...quiet, token() {
      if (!refuses) return tokenOf(user);
      refuses = false;
      throw Object.assign(new Error('no token'), {status: 403});
    }});
    let shown = 0;
    const first = async () => {
      if (++shown < 2) return;
      refuses = true;
      await revoke(user);
    };
    const twice = () => new Promise(done => db.live(NOTES, first, {onError: () => done(follow(db, undefined, 1))}));
    await write(user, 1);
    return Promise.all([twice(), twice()]);
  },

  async unansweredRefresh(user) {
    let lost = 0;
    const proxy = await proxyTo(url, data => !data.includes('auth/refresh') || lost++);
    return follow(connect({url: proxy.url, user, password, ...quiet}), () => revoke(user).then(() => write(user, 1)), 1);
  },

  async silentConnection(user) {
    const proxy = await proxyTo(url);
    return follow(connect({url: proxy.url, token: await tokenOf(user), ...quiet}), () => {
      proxy.silence();
      write(user, 1);
    }, 1);
  },

  async revokedForGood(user) {
    return follow(connect({url, token: await tokenOf(user), ...quiet}), () => revoke(user)).catch(error => error.code);
  },

  async tooLong(user) {
    const db = connect({url, user, password, ...quiet});
    return new Promise(done => db.live(`${NOTES} WHERE '${'x'.repeat(40000)}' <> ''`, () => done('rows'), {onError: () => done('refused')}));
  },

  async nestedBigInt() {
    return (await root.sql('SELECT $1 AS text', [[2n ** 62n + 1n]]))[0].text;
  }
};

const found = {};
await Promise.all(Object.entries(cases).map(async ([name, run]) => {
  const user = name.toLowerCase();
  await create(user);
  found[name] = await Promise.race([run(user).catch(String), new Promise(done => later(done, 20000, 'nothing came'))]);
}));
console.log(JSON.stringify(found));
process.exit();
