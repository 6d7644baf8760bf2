// Topics, how far their consumer groups are, and what their messages hold.
import {useState} from 'preact/hooks';
import {Act, Choice, Dialog, Field, Grid, Listing, Problem, useRows} from './parts';
import {db, quote, type Column, type Row} from './server';

const PAGE = 50;
const payloadOf = (message: Row) => new TextDecoder().decode(Uint8Array.from(message.payload));
const column = (name: string, data_type: string) => ({name, data_type}) as Column;
const messageColumns = [column('offset', 'BigInt'), column('time', 'Timestamp'), column('op', 'Text'), column('key', 'Text'),
                        column('user_id', 'Text'), column('content', 'Text')];
const topicColumns = [column('topic_id', 'Text'), column('partitions', 'Int'), column('sources', 'Text'), column('dead_letter_topic', 'Text')];

/** "app.notes (insert, delete)" */
function sourcesOf({routes}: Row) {
  const byTable = new Map<string, string[]>();
  for (const {table_id: table, op} of JSON.parse(routes)) byTable.set(table, [...byTable.get(table) ?? [], op]);
  return [...byTable].map(([table, ops]) => `${table} (${ops.join(', ')})`).join(', ');
}

/** Reads without a group, so that looking takes nothing from any consumer. */
function Messages({topic}: {topic: string}) {
  const [partition, setPartition] = useState('0');
  const [from, setFrom] = useState('');
  const [open, setOpen] = useState<Row | null>(null);
  const [partitions] = useRows(`SELECT partition_id, next_offset FROM system.topic_partitions WHERE topic_id = ${quote(topic)} ORDER BY partition_id`, 2);
  const end = partitions?.[Number(partition)]?.next_offset;
  const first = /^\d+$/.test(from) ? from : Math.max(0, Number(end) - PAGE);
  const [messages, problem] = useRows(end === undefined ? null : `CONSUME FROM ${quote(topic)} PARTITION ${partition} FROM ${first} LIMIT ${PAGE}`, 2, false, String(partition));
  const rows = messages?.map(message => ({...message, time: Number(message.timestamp_ms) * 1000, content: payloadOf(message)}));
  return (
    <section>
      <h2>Messages of {topic}</h2>
      <form class="bar" onSubmit={event => event.preventDefault()}>
        <Choice label="Partition" value={partition} change={setPartition} options={partitions?.map(row => String(row.partition_id)) ?? ['0']} />
        <Field label="From offset" value={from} change={setFrom} inputMode="numeric" placeholder={`the newest ${PAGE}`} />
      </form>
      <Problem text={problem} />
      {rows && <Grid caption="Messages" columns={messageColumns} rows={rows} keyOf={row => String(row.offset)} open={setOpen} />}
      {open && (
        <Dialog title={`Message ${open.offset}`} close={() => setOpen(null)}>
          <pre tabIndex={0}>{JSON.stringify(JSON.parse(open.content), null, 2)}</pre>
          <form method="dialog"><button>Close</button></form>
        </Dialog>
      )}
    </section>
  );
}

function groupActions(group: Row, again: () => void) {
  const reset = (offset: bigint) =>
    db.sql(`RESET CONSUMER GROUP ${quote(group.group_id)} ON ${quote(group.topic_id)} PARTITION ${Number(group.partition_id)} TO ${offset}`);
  // The group may have gone on while the question was open, and must not go back.
  const skip = async () => {
    const end = BigInt(group.next_offset) + BigInt(group.lag);
    const behind = await db.sql('SELECT lag FROM system.consumer_groups WHERE group_id = $1 AND topic_id = $2 AND partition_id = $3 AND next_offset < $4',
                                [group.group_id, group.topic_id, group.partition_id, end]);
    if (behind.length > 0) await reset(end);
  };
  return (
    <>
      <Act label="Replay" ask={`${group.group_id} gets all messages of this partition again. Stop its consumers first. Go on?`} done={again} action={() => reset(0n)} />
      <Act label="Skip" ask={`${group.group_id} never gets the ${group.lag} messages that wait. Stop its consumers first. Go on?`} done={again} action={skip} />
    </>
  );
}

export function Topics() {
  const [topic, setTopic] = useState('');
  const [topics, problem] = useRows('SELECT topic_id, partitions, routes, dead_letter_topic FROM system.topics ORDER BY topic_id', 5);
  const rows = topics?.map(row => ({...row, sources: sourcesOf(row)}));
  const actions = ({topic_id: id}: Row) => (
    <>
      <button type="button" onClick={() => setTopic(id)}>Messages</button>
      <Act label="Clear" ask={`Delete all messages of ${id}?`} action={() => db.sql(`CLEAR TOPIC ${quote(id)}`)} />
    </>
  );
  return (
    <>
      <h1>Topics</h1>
      <Problem text={problem} />
      {rows && <Grid caption="Topics" columns={topicColumns} rows={rows} actions={actions} />}
      {topics?.some(row => row.topic_id === topic) && <Messages key={topic} topic={topic} />}
      <Listing title="Consumer groups" seconds={2} actions={groupActions} identity={['topic_id', 'group_id', 'partition_id']}
               sql="SELECT * FROM system.consumer_groups ORDER BY topic_id, group_id, partition_id LIMIT 1000" />
    </>
  );
}
