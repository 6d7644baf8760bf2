// Uses the buttons of the view Cluster. Node 1 leads, 2 and 3 vote, 4 is a standby, and 5 is a standby that is down.
//   node cluster.mjs URL ROOT_PASSWORD
import {button, check, finish, logIn} from './checks.mjs';

await check('remove, drain and hand over', async open => {
  const page = await open('cluster');
  page.on('dialog', question => question.accept());
  await logIn(page, 'root');
  const node = (id, shows = '') => page.getByRole('row', {name: new RegExp(`^${id} .*${shows}`)});
  // The server refuses until the node has been away for ten seconds.
  for (let tries = 0, gone = false; !gone; tries++) {
    if (tries === 30) throw new Error('node 5 stays');
    await button(node(5, 'offline'), 'Remove').click();
    gone = await node(5).waitFor({state: 'detached', timeout: 3000}).then(() => true, () => false);
  }
  await button(node(2), 'Drain').click();
  await node(2, 'learner').waitFor();
  await button(node(4, 'follower'), 'Make leader').click();
  await node(4, 'leader active').waitFor();
});
await finish();
