/** Removes secrets from URLs that are shown in logs, outputs and errors. */

/** Removes the user name and the password. Also removes query values, because they often contain tokens. */
export function shownUrl(text: string): string {
  // An invalid URL may still contain a password, so remove everything up to the last `@`.
  if (!URL.canParse(text)) return text.replace(/\/\/.*@/s, '//').replaceAll(/=[^&#]*/g, '=…');
  const { protocol, host, pathname, search } = new URL(text);
  return `${protocol}//${host}${pathname}${search.replaceAll(/=[^&]*/g, '=…')}`;
}
