/** Keeps the running step of a graph in view, until the user scrolls. */
import type { RefObject } from 'preact';
import { useEffect, useState } from 'preact/hooks';

const scrollKeys = /^(Arrow|Page|Home$|End$| $)/;

/**
 * Returns whether the page follows, and its setter.
 * @param isAllowed false while the user reads a state's details
 */
export function useFollowing(
  frame: RefObject<HTMLElement | null>,
  isAllowed: boolean,
): readonly [boolean, (follows: boolean) => void] {
  const [follows, setFollows] = useState(true);
  useEffect(() => {
    // The event `scroll` does not say whether the user or the page has scrolled.
    const listening = new AbortController();
    const options = { signal: listening.signal, passive: true };
    const stop = (): void => setFollows(false);
    addEventListener('wheel', stop, options);
    addEventListener('touchmove', stop, options);
    addEventListener('keydown', ({ key, target }) => scrollKeys.test(key) && !isField(target) && stop(), options);
    // A press on a scroll bar has the scrolled element as its target.
    const isScrolled = (target: unknown) => target === frame.current || target === document.documentElement;
    addEventListener('mousedown', ({ target }) => isScrolled(target) && stop(), options);
    return () => listening.abort();
  }, [frame]);
  useEffect(() => {
    if (!follows || !isAllowed || document.querySelector('form :focus:not(button)')) return;
    // A Map or Parallel runs as long as its content.
    const step = frame.current?.querySelector('.state.running:not(.kind-map, .kind-parallel)');
    step?.scrollIntoView({ block: 'nearest', inline: 'nearest' });
  });
  return [follows, setFollows];
}

const isField = (target: EventTarget | null) => target instanceof Element && target.matches('input, textarea, select');
