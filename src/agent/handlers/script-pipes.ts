/**
 * Gives a script pipes, as Serf does. Node.js gives a child sockets, which Linux cannot open as `/dev/stdin` or
 * `/dev/stderr`. A named pipe would need a disk. And behind `cat`, the script would neither be the agent's child nor lead
 * its process group.
 *
 * So a shell makes two pipes, as empty here-documents, and says so on descriptor 3. The agent opens their other ends
 * through `/proc`, and answers. The shell then becomes the script. If any step fails, the script keeps the sockets.
 */

import type { ChildProcess } from 'node:child_process';
import { constants, openSync, readlinkSync } from 'node:fs';
import { Socket } from 'node:net';

const takePipes = `exec 2>/dev/null
command exec 4<<END 5<<END

END

END
[ -p /proc/self/fd/4 ] && read -r folkmoot_line <&4 && read -r folkmoot_line <&5 &&
  command exec 6>/proc/self/fd/5 && (echo >&3) && read -r folkmoot_line <&3 && exec <&4 >&6
`;

/** Runs the script `$0` with `/bin/sh -c`. Standard error goes to standard output, so that their lines stay in order. */
export const wrapperScript = `${process.platform === 'linux' ? takePipes : ''}exec /bin/sh -c "$0" 2>&1 3>&- 4>&- 5>&- 6>&-`;

/** Calls `use` before the script starts, if it gets pipes. `child` runs {@link wrapperScript}, with four descriptors. */
export function offerPipes(
  child: ChildProcess,
  use: (input: Socket, output: Socket) => void,
): void {
  const control = child.stdio[3] as Socket;
  control.on('error', () => undefined);
  control.once('data', () => {
    const input = openPipe(child, 4, true);
    const output = input && openPipe(child, 5, false);
    if (input === undefined || output === undefined) {
      input?.destroy();
      control.end();
      return;
    }
    use(input, output);
    control.end('\n');
  });
}

function openPipe(child: ChildProcess, descriptor: number, writable: boolean): Socket | undefined {
  try {
    // In the `/proc` of another namespace, the child's id would name another process.
    if (readlinkSync('/proc/self') !== String(process.pid)) return undefined;
    const path = `/proc/${child.pid}/fd/${descriptor}`;
    const fd = openSync(path, writable ? constants.O_WRONLY : constants.O_RDONLY);
    return new Socket({ fd, writable, readable: !writable });
  } catch {
    return undefined;
  }
}
