// A live query that joins, groups and orders, across a restart of the server. Prints each answer that was shown, as JSON.
//   node answers.mjs URL PASSWORD
import {once} from 'node:events';
import {connect} from '../../sdk/javascript/kalam.js';

const db = connect({url: process.argv[2], user: 'root', password: process.argv[3], namespace: 'js', onStatus() {}});
const shown = [];
let tell;
const next = () => new Promise(resolve => { tell = resolve; });
const first = next();
db.live('SELECT name, COUNT(*) AS n FROM votes JOIN teams ON team = teams.id GROUP BY teams.id, name ORDER BY n DESC, name LIMIT $1',
        (rows, changes) => {
          tell(shown.push([rows.map(({name, n}) => ({name, n})), changes.map(({type, row}) => `${type} ${row.name}`).join()]));
          for (const row of rows) row.siblings = rows;  // an application may do with rows what it likes
        }, {args: [2]});
await first;
await Promise.all([next(), db.sql('INSERT INTO votes VALUES (4, 3), (5, 3), (6, 3)')]);
const again = next();
console.log('restart');
await Promise.all([again, once(process.stdin, 'data')]);
await Promise.all([next(), db.sql('DELETE FROM votes WHERE team <> 1')]);
console.log(JSON.stringify(shown));
process.exit();
