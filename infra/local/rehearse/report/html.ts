/** Creates HTML and SVG text and escapes all inserted values. */
import { escapeMarkup } from '../../../cli/shared/text.ts';

/** Text that is already markup. */
export class Markup {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

type Piece = Markup | string | number | null | readonly Piece[];

/** Fills a template. Escapes the inserted values unless they are `Markup`; null inserts nothing. */
export function html(strings: TemplateStringsArray, ...pieces: readonly Piece[]): Markup {
  return new Markup(
    strings.map((text, index) => text + (index < pieces.length ? textOf(pieces[index] ?? null) : '')).join(''),
  );
}

function textOf(piece: Piece): string {
  if (piece === null) return '';
  if (piece instanceof Markup) return piece.text;
  if (typeof piece === 'object') return piece.map(textOf).join('');
  return typeof piece === 'number' ? String(Math.round(piece * 100) / 100) : escapeMarkup(piece);
}
