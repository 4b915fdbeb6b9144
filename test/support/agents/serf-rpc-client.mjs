/** The npm package `serf-rpc` at work against an RPC port: prints what each command was answered, as JSON. */

import serfRpc from 'serf-rpc';
// An old package: it has a constructor that Node warns of, and one connection a process.
process.noDeprecation = true;
const serf = serfRpc();
const [host, port] = process.argv[2].split(':');

const answers = {};
const plain = (value) =>
  JSON.parse(JSON.stringify(value, (_, item) => (item?.type === 'Buffer' ? '(bytes)' : item)));

/** Runs a command, with a body or without. */
const run = (command, ...body) =>
  new Promise((resolve) => {
    serf[command](...body, (failed, answer) => {
      answers[command] = { failed, answer: plain(answer) };
      resolve(answer);
    });
  });

/** Takes the first record of a stream, and stops it. The package's own stop has nobody to tell. */
const follow = (command, body, begun) =>
  new Promise((resolve) => {
    serf[command](body, (failed, answer) => {
      const { Seq } = answer;
      const tell = (record) => {
        answers[command] = plain(record);
        resolve(run('stop', { Stop: Seq ?? 0 }));
      };
      // Of an answer and a record in one segment, it hands over the record in place of the answer.
      if (Seq === undefined) tell(answer);
      else serf.events.once(Seq, tell);
      begun();
    });
  });

/** The package's own ways to follow: what is heard first, and then it stops by itself. */
const hear = (command, what, begun) =>
  new Promise((resolve) => {
    serf[command](what, (record) => {
      if (answers[command] !== undefined) return;
      answers[command] = plain(record);
      resolve(undefined);
    });
    // Requests are answered in their order: by then the stream is there, and its answer was read alone.
    // It never rejects.
    void run('stats').then(begun);
  });

const [, , , joined, authKey] = process.argv;

/** Answers a query of its own, as another client would. */
const answerQuery = () =>
  new Promise((resolve) => {
    serf.stream({ Type: 'query:ask' }, (_failed, { Seq }) => {
      serf.events.on(Seq, ({ Event, ID }) => {
        if (Event === 'query') resolve(run('respond', { ID, Payload: 'an answer' }));
      });
      void run('query', { Name: 'ask', Payload: '', Timeout: 2_000_000_000 });
    });
  });

serf.connect({ rpc_host: host, rpc_port: Number(port) }, async (failed) => {
  if (failed) throw new Error('could not connect');
  await run('stats');
  answers['without auth'] = answers.stats;
  await run('auth', { AuthKey: authKey });
  await run('members');
  await run('members-filtered', { Name: 'packed.*', Status: '', Tags: {} });
  await run('stats');
  await run('tags', { Tags: { role: 'web' }, DeleteTags: [] });
  await run('join', { Existing: [joined], Replay: false });
  await run('list-keys');
  await run('install-key', { Key: 'ZNiJaW13SqmHI02RIUDYJOqTpMG8XuWRTI50ppcywVw=' });
  await run('use-key', { Key: 'ZNiJaW13SqmHI02RIUDYJOqTpMG8XuWRTI50ppcywVw=' });
  await run('remove-key', { Key: 'ZNiJaW13SqmHI02RIUDYJOqTpMG8XuWRTI50ppcywVw=' });
  await run('force-leave', { Node: 'nobody' });
  await run('respond', { ID: 7, Payload: 'nobody asked' });
  answers['respond to nothing'] = answers.respond;
  await follow('stream', { Type: 'user:deploy' }, () =>
    run('event', { Name: 'deploy', Payload: 'v2', Coalesce: false }),
  );
  await follow('monitor', { LogLevel: 'DEBUG' }, () => undefined);
  await hear('listen', 'user:again', () =>
    run('event', { Name: 'again', Payload: '', Coalesce: false }),
  );
  await answerQuery();
  await run('leave');
  process.stdout.write(`${JSON.stringify(answers)}\n`);
  process.exit(0);
});
