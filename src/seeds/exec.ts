/** The seed source `exec=COMMAND`: the addresses that a shell command prints. */

import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';

/** Output of the command; 40,000 addresses fit. */
export const execOutputBytesMax = 1024 * 1024;

/** How much of the end of standard error an error message shows. */
const errorCharactersMax = 300;

const hasProcessGroups = process.platform !== 'win32';

/** Runs the command in the system's shell, and resolves to the words of its output. */
export function runForSeeds(command: string, signal: AbortSignal): Promise<readonly string[]> {
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    const child = spawn(command, {
      shell: true,
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: hasProcessGroups,
      windowsHide: true,
    });
    let [output, errors] = ['', ''];
    const fail = (error: Error): void => {
      signal.removeEventListener('abort', aborted);
      end(child);
      reject(error);
    };
    const aborted = (): void => fail(new Error('the command was ended'));
    signal.addEventListener('abort', aborted, { once: true });
    child.on('error', fail);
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
      const said = errors.replaceAll(/[\p{Cc}\s]+/gu, ' ').trim();
      return reject(new Error(`the command ${how}${said === '' ? '' : `: ${said}`}`));
    });
  });
}

/** Ends the shell and what it has started, which would otherwise hold the pipes open. */
function end(child: ChildProcess): void {
  child.stdout?.destroy();
  child.stderr?.destroy();
  try {
    if (hasProcessGroups && child.pid !== undefined) process.kill(-child.pid, 'SIGKILL');
    else child.kill();
  } catch {
    // It has ended already.
  }
}
