/** Starts the page. */

import { render } from 'preact';

import { App } from './app.tsx';

const place = document.querySelector('#page');
if (place !== null) render(<App />, place);

// As in many tools: `/` goes to the search box.
addEventListener('keydown', (event) => {
  const { target } = event;
  const isTyping = target instanceof HTMLInputElement || target instanceof HTMLTextAreaElement;
  if (event.key !== '/' || isTyping || event.ctrlKey || event.metaKey) return;
  event.preventDefault();
  document.querySelector<HTMLElement>('input[type=search]')?.focus();
});

// Back returns to where the user left a view. The browser cannot do that, because the view may have to load first.
history.scrollRestoration = 'manual';
addEventListener('click', () => history.replaceState(scrollY, ''), { capture: true });
addEventListener('popstate', ({ state }) => {
  const top = Number(state);
  document.body.style.minHeight = `${top + innerHeight}px`;
  scrollTo({ top });
});
