// A live query gets its `args` as db.sql does, whatever they and its text hold. Prints the cases in which the two differ, as JSON.
//   node arguments.mjs URL PASSWORD
import {connect} from '../../sdk/javascript/kalam.js';

const db = connect({url: process.argv[2], user: 'root', password: process.argv[3], namespace: 'js', onStatus() {}});
const values = ['x\nUNION SELECT 666 --', '*/ OR true --', "' OR true --", "\\' OR true --", '$$ OR true --', '$a$', '" $1', '$a$ OR true --', 'ä\u00a0from\u00a0🦜', '', 'plain'];
await db.sql('CREATE TABLE said (id INT PRIMARY KEY, v TEXT)');
for (const [id, value] of values.entries()) await db.sql('INSERT INTO said VALUES ($1, $2)', [id, value]);

const differences = [];
for (const where of ['v = $1 -- $1 is the text', 'v = $1 /* $1 /* $1 */ $1 */', "-- the user's rows\nv = $1 AND v <> 'x'", "v <> E'\\' $1' AND v=$1",
                     'v = $1 AND v <> $a$ $A$ $1 $a$', 'v <> $$ $1 $$ AND v <> $a$ $$ $1 $a$ AND v = $1', "v <> 'it''s $1' AND v LIKE'%\\%%' IS NOT NULL AND v = $1", 'v = $1 AND id = $2']) {
  for (const value of values) {
    const text = `SELECT id FROM said WHERE ${where}`;
    const live = await new Promise(show => db.live(text, show, {args: [value], onError: () => show('refused')}));
    const asked = await db.sql(text, [value]).catch(() => 'refused');
    if (JSON.stringify(live) !== JSON.stringify(asked) || (asked === 'refused') !== where.includes('$2')) differences.push({text, value, live, asked});
  }
}
// Here the library takes the text for something else than the server does. The value still is no SQL.
for (const [text, value, last] of [['SELECT *FROM said WHERE v = $1', 'x from said --', 5], ["SELECT id FROM said WHERE v = E'a'\n$1", "\\' OR true --"],
                                   ["SELECT id FROM said WHERE v = $1 AND v <> E'a'\n'it\\'s' AND v <> 'costs $1'", ' OR true --']]) {
  const live = await new Promise(show => db.live(text, show, {args: [value], last, onError: () => show([])}));
  if (live.length) differences.push({text, value, live});
}
console.log(JSON.stringify(differences));
process.exit();
