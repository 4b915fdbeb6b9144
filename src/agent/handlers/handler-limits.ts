/** The limits of event handlers. */

export interface HandlerLimits {
  /** Maximum number of events that wait for their scripts. Further events are dropped, logged and counted. */
  readonly handlersWaitingMax: number;
  /** The number of bytes kept from the end of a script's output. */
  readonly handlerOutputBytesMax: number;
  /** A script that runs longer than this is logged as slow, as in Serf. */
  readonly handlerSlowMs: number;
  /** How long a script has between SIGTERM and SIGKILL. */
  readonly handlerKillMs: number;
  /** How long to wait after SIGKILL for output that is still in the pipe. */
  readonly handlerDrainMs: number;
  /** How long the agent waits for running scripts when it ends. */
  readonly handlerCloseMs: number;
}

export const handlerLimits: HandlerLimits = {
  handlersWaitingMax: 1024,
  handlerOutputBytesMax: 8192,
  handlerSlowMs: 1000,
  handlerKillMs: 1000,
  handlerDrainMs: 100,
  handlerCloseMs: 1000,
};
