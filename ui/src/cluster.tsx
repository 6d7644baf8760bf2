// The nodes that hold this database, and which of them leads.
import {Act, Listing} from './parts';
import {db, type Row} from './server';

/** A CLUSTER statement tells of its failure in a row. */
async function change(what: string, node: Row) {
  const [outcome] = await db.sql(`CLUSTER ${what} ${Number(node.node_id)}`);
  if (!outcome.success) throw new Error(outcome.error);
}

function actions(node: Row, again: () => void, nodes: Row[]) {
  if (node.status === 'offline') {
    return <Act label="Remove" ask={`Remove node ${node.node_id} from the cluster?`} done={again} action={() => change('REMOVE', node)} />;
  }
  if (node.role !== 'follower') return null;
  return (
    <>
      <Act label="Make leader" ask="Open transactions end when the leader changes. Go on?" done={again} action={() => change('TRANSFER-LEADER', node)} />
      {nodes.some(other => other.role === 'learner') && <Act label="Drain" done={again} action={() => change('DRAIN', node)} />}
    </>
  );
}

export function Cluster() {
  return (
    <>
      <h1>Cluster</h1>
      <Listing title="Nodes" seconds={2} actions={actions}
               sql="SELECT node_id, role, status, api_addr, replication_lag FROM system.cluster ORDER BY node_id" />
      <Listing title="Groups" seconds={2}
               sql="SELECT group_id, group_type, current_leader, current_term, committed, purged FROM system.cluster_groups ORDER BY group_id" />
    </>
  );
}
