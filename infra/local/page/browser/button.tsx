import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';

interface Props {
  /** The button ignores clicks until the promise has settled, and shows its error. */
  readonly act: () => unknown;
  readonly kind?: string;
  /** For screen readers, if the text does not say enough. */
  readonly label?: string;
  readonly children: ComponentChildren;
}

/** A button that acts once. The second click of a double click often hits the button that has replaced the first. */
export function Button({ act, kind, label, children }: Props) {
  const isBusy = useRef(false);
  const [error, setError] = useState<string | null>(null);
  async function click({ detail: clicks }: MouseEvent): Promise<void> {
    if (clicks > 1 || isBusy.current) return;
    isBusy.current = true;
    setError(null);
    try {
      await act();
    } catch (reason) {
      setError(reason instanceof Error ? reason.message : String(reason));
    } finally {
      isBusy.current = false;
    }
  }
  return (
    <>
      <button type="button" class={kind} aria-label={label} onClick={click}>
        {children}
      </button>
      {error !== null && (
        <span class="fault" role="alert">
          {error}
        </span>
      )}
    </>
  );
}

/** @param what completes "Copy" */
export function CopyButton({ text, what }: { text: string; what: string }) {
  const [isCopied, setCopied] = useState(false);
  return (
    <Button kind="small" act={() => navigator.clipboard.writeText(text).then(() => setCopied(true))}>
      {isCopied ? 'Copied' : `Copy ${what}`}
    </Button>
  );
}
