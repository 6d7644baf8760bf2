// The login of the examples: asks who is there, and resolves with the database and a way to ask the back end.
const server = await (await fetch('/server')).text();  // the back end knows its address

async function logIn(db) {
  const form = document.createElement('form');
  form.innerHTML = `
    <label>Name <input name="user" autocomplete="username" required></label>
    <label>Password <input name="password" type="password" autocomplete="current-password" required></label>
    <button value="login">Log in</button> <button value="signUp">I am new</button>
    <p role="alert"></p>`;
  document.querySelector('main').prepend(form);
  await new Promise(done => {
    form.onsubmit = event => {
      event.preventDefault();
      db[event.submitter.value](form.user.value, form.password.value).then(done, error => {
        form.querySelector('p').textContent = error.message;
      });
    };
  });
  form.remove();
}

export async function enter(namespace) {
  const {connect} = await import(`${server}/kalam.js`);
  const db = connect({url: server, namespace, storage: sessionStorage});
  // The login of this tab outlasts a reload.
  const known = sessionStorage.length > 0 && await db.token().then(() => true, () => false);
  if (!known) await logIn(db);
  const ask = async (action, body = {}) => {
    const answer = await fetch(`/${action}`, {
      method: 'POST', body: JSON.stringify(body), headers: {authorization: `Bearer ${await db.token()}`}
    });
    if (!answer.ok) throw new Error(await answer.json());
    return answer.json();
  };
  return {db, ask};
}

// A list item with plain text: what users write is never markup.
export function item(text, more = {}) {
  return Object.assign(document.createElement('li'), {textContent: text, ...more});
}

// Gives the text of the form's input to `send`. The input is empty at once, so that Enter sends nothing twice.
export function onText(form, send) {
  const input = form.querySelector('input');
  form.hidden = false;
  form.onsubmit = event => {
    event.preventDefault();
    const text = input.value;
    form.reset();
    send(text).catch(error => {
      input.value ||= text;
      alert(error.message);
    });
  };
}
