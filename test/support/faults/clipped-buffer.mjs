/** Preloaded into a process: its kernel grants UDP sockets what it does where nobody has raised `rmem_max`. */

import { Socket } from 'node:dgram';

const usual = 212_992;
const original = Reflect.get(Socket.prototype, 'setRecvBufferSize');

Socket.prototype.setRecvBufferSize = function clip(bytes) {
  return Reflect.apply(original, this, [Math.min(bytes, usual)]);
};
