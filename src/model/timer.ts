/** Maximum delay of a Node.js timer, in milliseconds. A timer with a longer delay fires at once. */
export const timerMsMax = 2 ** 31 - 1;
