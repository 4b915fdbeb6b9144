/**
 * Answers each order with the result of the function of that name. A socket is handed over to the parent. The process
 * ends when its parent has gone.
 */
export function takeOrders(orders: Readonly<Record<string, (...args: never[]) => unknown>>): void;
