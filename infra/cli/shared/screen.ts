/** Shows progress: one line for each step, and on a terminal a status line below them. */
import { escapeLines, escapeText } from '#model/reports/usersText.ts';

export interface Screen {
  readonly isTerminal: boolean;
  /** Adds one or several lines. */
  say(text: string): void;
  /** Updates the status line, if there is one. */
  show(status: string): void;
  /** Clears the status line. */
  end(): void;
}

const clear = '\r\x1b[2K';

export function screenOn(stream: NodeJS.WriteStream): Screen {
  if (!stream.isTTY)
    return {
      isTerminal: false,
      say: (text) => void stream.write(`${escapeLines(text)}\n`),
      show: () => {},
      end: () => {},
    };
  let shown = '';
  const fitting = () => shown.slice(0, (stream.columns ?? 80) - 1);
  return {
    isTerminal: true,
    say: (text) => void stream.write(`${clear}${escapeLines(text)}\n${fitting()}`),
    show(status) {
      shown = escapeText(status);
      stream.write(`${clear}${fitting()}`);
    },
    end() {
      shown = '';
      stream.write(clear);
    },
  };
}
