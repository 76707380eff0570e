import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Button } from './button.tsx';

interface Props {
  readonly title: string;
  readonly isWide?: boolean;
  readonly close: () => void;
  readonly children: ComponentChildren;
}

/** Is open as long as it is rendered. The browser keeps the focus inside, and closes it on Escape. */
export function Dialog({ title, isWide = false, close, children }: Props) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    // This returns the focus to the button that has opened it.
    return () => element?.close();
  }, []);
  return (
    <dialog ref={dialog} class={isWide ? 'wide' : undefined} aria-label={title} onCancel={close}>
      <div class="heading">
        <h2>{title}</h2>
        <Button kind="plain" label="Close" act={close}>
          ✕
        </Button>
      </div>
      {children}
    </dialog>
  );
}
