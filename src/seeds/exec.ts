/** Finds addresses to join for the seed `exec=COMMAND`: runs the shell command and reads the addresses it prints. */

import { spawn } from 'node:child_process';

import { errorCode } from '../utils/error-message.ts';
import { killGroup, ownGroup } from '../system/processes/process-group.ts';
import {
  secretsOfCommand,
  secretsOfEnvironment,
  withoutSecrets,
} from '../system/secrets/secrets.ts';

/** Maximum size of the command's output. The limit leaves room for 40,000 addresses. */
export const execOutputBytesMax = 1024 * 1024;

/** Maximum number of characters of the command's stderr to show in an error message. The end of stderr is shown. */
const errorCharactersMax = 300;

/** Runs the command with `/bin/sh` (on Windows `cmd`), and resolves to the words of its output. */
export function runForSeeds(command: string, signal: AbortSignal): Promise<readonly string[]> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const child = spawn(command, { ...ownGroup, shell: true, stdio: ['ignore', 'pipe', 'pipe'] });
    // Do not keep the error itself, because its field `spawnargs` holds the whole command.
    child.on('error', (error) => {
      reject(new Error(`the command could not be started (${errorCode(error)})`));
    });
    // A child that could not start, for example for lack of file descriptors, might have no pipes.
    if (child.pid === undefined) return;
    const secrets = [...secretsOfCommand([command]), ...secretsOfEnvironment(process.env)];
    let [output, errors] = ['', ''];
    const fail = (error: Error): void => {
      signal.removeEventListener('abort', aborted);
      child.stdout.destroy();
      child.stderr.destroy();
      killGroup(child, 'SIGKILL');
      reject(error);
    };
    const aborted = (): void => fail(new Error('the command was ended'));
    signal.addEventListener('abort', aborted, { once: true });
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      output += chunk;
      if (output.length <= execOutputBytesMax) return;
      fail(new Error(`the command printed more than ${execOutputBytesMax} bytes`));
    });
    child.stderr.setEncoding('utf8').on('data', (chunk: string) => {
      errors = (errors + chunk).slice(-errorCharactersMax);
    });
    child.on('close', (code, killedBy) => {
      signal.removeEventListener('abort', aborted);
      if (code === 0) return resolve(output.split(/\s+/).filter((word) => word !== ''));
      const how = code === null ? `was ended by ${killedBy}` : `ended with exit code ${code}`;
      const stderr = withoutSecrets(errors, secrets, errors.length === errorCharactersMax)
        .replaceAll(/[\p{Cc}\s]+/gu, ' ')
        .trim();
      return reject(new Error(`the command ${how}${stderr === '' ? '' : `: ${stderr}`}`));
    });
  });
}
