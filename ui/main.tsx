/** Starts the page. */

import { render } from 'preact';

import { App } from './app.tsx';
import { keepPlaces } from './navigation.ts';
import { renderWithoutOverrides } from './text-direction.ts';

keepPlaces();
renderWithoutOverrides();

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
