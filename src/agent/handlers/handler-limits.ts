export interface HandlerLimits {
  /**
   * Maximum number of user events and queries that wait for their scripts. As many member events can wait beside them.
   * Further events are dropped, logged and counted.
   */
  readonly handlersWaitingMax: number;
  /** The number of bytes kept from the end of a script's output. */
  readonly handlerOutputBytesMax: number;
  /** The run time after which a script is logged as slow, as in Serf. */
  readonly handlerSlowMs: number;
  /** The delay between sending SIGTERM and sending SIGKILL to a script. */
  readonly handlerKillMs: number;
  /** How long to wait after SIGKILL for output that is still in the pipe. */
  readonly handlerDrainMs: number;
  /** Maximum time that a stopping agent waits for running scripts. */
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
