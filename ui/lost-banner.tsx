/** Says that the connection to the agent is lost. It stays at the top of the window. */

import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

import { dateText } from './time.ts';

interface LostBannerProps {
  readonly reason: string;
  /** When the shown data was sent; `undefined` if there is none. */
  readonly heardAt: number | undefined;
}

export function LostBanner({ reason, heardAt }: LostBannerProps): JSX.Element {
  const banner = useRef<HTMLParagraphElement>(null);
  // The headings of tables stick below the banner, whose height depends on how its text wraps.
  useLayoutEffect(() => {
    const { style } = document.documentElement;
    const observer = new ResizeObserver(() =>
      style.setProperty('--lost-height', `${banner.current?.offsetHeight ?? 0}px`),
    );
    if (banner.current !== null) observer.observe(banner.current);
    return () => {
      observer.disconnect();
      style.removeProperty('--lost-height');
    };
  }, []);
  return (
    <p ref={banner} class="banner bad lost" role="alert">
      {reason} {heardAt !== undefined && `This data is from ${dateText(heardAt)}. `}
      Trying again.
    </p>
  );
}
