/**
 * Preloaded into every thread of the host process: a `Date` that can be set, as the clock of a machine is.
 * What else tells a JavaScript program the time counts from its start, and is not set.
 */

const TrueDate = Date;
let aheadMs = 0;

globalThis.Date = class extends TrueDate {
  constructor(...args) {
    super(...(args.length === 0 ? [TrueDate.now() + aheadMs] : args));
  }

  static now() {
    return TrueDate.now() + aheadMs;
  }
};

const channel = new BroadcastChannel('folkmoot-test-clock');
channel.unref();
channel.onmessage = ({ data }) => {
  aheadMs = data;
};
