// node-postgres runs the statements of exchange.py.
const { readFileSync } = require('node:fs');
const { Client } = require('pg');

function cell(value) {
  if (value === null) return '\\N';
  if (typeof value === 'boolean') return value ? 't' : 'f';
  if (value instanceof Date) return value.toISOString().replace('T', ' ').replace('Z', '');
  if (Buffer.isBuffer(value)) return '\\x' + value.toString('hex');
  return typeof value === 'object' ? JSON.stringify(value) : String(value);
}

async function main() {
  const db = new Client(process.argv[2]);
  await db.connect();
  for (const line of readFileSync(0, 'utf8').trimEnd().split('\n')) {
    const [text, ...marked] = line.split('\t');
    const values = marked.map((v) => (v[0] === 'i' ? Number(v.slice(1)) : v.slice(1)));
    try {
      const result = await db.query({ text, values, rowMode: 'array' });
      const rows = result.fields.length ? result.rows : [[result.rowCount]];
      console.log(rows.map((row) => row.map(cell).join('\x1f')).join('\x1e'));
    } catch (error) {
      console.log('!' + JSON.stringify(error.message));
    }
  }
  const { rows } = await db.query({ text: 'SELECT * FROM things WHERE id <> ALL ($1)', values: [[-1, -2]], rowMode: 'array' });
  for (const row of rows) await db.query(`INSERT INTO twin VALUES (${row.map((_, i) => '$' + (i + 1))})`, row);
  await db.end();
}

main();
