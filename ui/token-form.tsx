/** Asks for the read token. The token is kept for this tab only. It is sent in a header, never in a URL. */

import type { JSX } from 'preact';
import { useRef } from 'preact/hooks';

import type { ConnectionState } from './connection.ts';
import { setToken } from './requests.ts';

interface TokenFormProps {
  readonly state: ConnectionState;
  readonly given: () => void;
}

export function TokenForm({ state, given }: TokenFormProps): JSX.Element {
  const input = useRef<HTMLInputElement>(null);
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    setToken(input.current?.value ?? '');
    // An empty field shows that the form was sent, also if the answer is the same as before.
    if (input.current !== null) input.current.value = '';
    given();
  };
  return (
    <form class="token" onSubmit={submit}>
      <h1>This agent needs a token</h1>
      <p>
        It is the agent’s <code>http_read_token</code>. This tab keeps it until it is closed.
      </p>
      <label>
        Token
        <input ref={input} type="password" required autoFocus autocomplete="off" />
      </label>
      <button type="submit">Show the cluster</button>
      <p role="alert">{'reason' in state ? state.reason : 'Asking the agent …'}</p>
    </form>
  );
}
