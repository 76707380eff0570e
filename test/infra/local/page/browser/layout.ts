/** Measures the page in the browser. Each function returns what is wrong, in words. */

const select = (selectors: string): Element[] => [...document.querySelectorAll(selectors)];
const describe = (element: Element): string =>
  `${element.className || element.tagName} "${element.textContent?.slice(0, 40)}"`;
/** Pixels by which rounding can move an edge. */
const slack = 1.5;

const contains = (outer: DOMRect, inner: DOMRect): boolean =>
  inner.left >= outer.left - slack &&
  inner.right <= outer.right + slack &&
  inner.top >= outer.top - slack &&
  inner.bottom <= outer.bottom + slack;

const intersect = (a: DOMRect, b: DOMRect): boolean =>
  Math.min(a.right, b.right) - Math.max(a.left, b.left) > 2 * slack &&
  Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 2 * slack;

/** Returns each visible line of text. The graph is left out, because it is moved on purpose. */
function listLines(): { readonly element: Element; readonly box: DOMRect }[] {
  const root = document.querySelector('dialog[open]') ?? document.body;
  const elements = [...root.querySelectorAll('*')].filter(
    (one) => one.checkVisibility() && !one.closest('svg, select, textarea, .unseen'),
  );
  return elements.flatMap((element) =>
    [...element.childNodes]
      .filter((node) => node instanceof Text && node.data.trim() !== '')
      .flatMap((node) => {
        const range = document.createRange();
        range.selectNode(node);
        return [...range.getClientRects()].map((box) => ({ element, box }));
      }),
  );
}

/** Finds texts that overlap, or leave their box. A column or a dialog may scroll down. */
export function listOverlaps(): string[] {
  const lines = listLines();
  const overlapping = lines.filter((a) => lines.some((b) => a.element !== b.element && intersect(a.box, b.box)));
  const outside = lines.filter(({ element, box }) => {
    const frame = element.closest('button:not(.member), .region, .verdict, .card, dialog, header') ?? document.body;
    const { x, y, width } = frame.getBoundingClientRect();
    return !contains(new DOMRect(x, y - frame.scrollTop, width, frame.scrollHeight + 2), box);
  });
  const wide = select('html, .card:not(.graph), .work, dialog').filter((one) => one.scrollWidth > one.clientWidth);
  return [
    ...overlapping.map(({ element }) => `${describe(element)} overlaps another text`),
    ...outside.map(({ element }) => `${describe(element)} leaves its box`),
    ...wide.map((element) => `${describe(element)} scrolls sideways`),
  ];
}

/** Finds what a window must show without scrolling, and does not. */
export function listOutOfSight(): string[] {
  const window = new DOMRect(0, 0, innerWidth, innerHeight);
  const needed = select('.verdict, .region, .member, .link > button, .ways > li, .operation .heading');
  const hidden = needed.filter((one) => !contains(window, one.getBoundingClientRect()));
  const verdictLines = listLines().filter(({ element }) => element.closest('.verdict'));
  const isOneLine = verdictLines.every(({ box }) => box.top < (verdictLines[0]?.box.bottom ?? 0) - 2 * slack);
  const graph = document.querySelector('.drawing')?.getBoundingClientRect();
  const share = graph ? (graph.width * graph.height) / (innerWidth * innerHeight) : 0;
  const isGraphLarge = select('.operation').length === 0 || (graph && contains(window, graph) && share >= 0.4);
  return [
    ...hidden.map((element) => `${describe(element)} is out of sight`),
    ...(isOneLine ? [] : ['the verdict has several lines']),
    ...(isGraphLarge ? [] : [`the graph has ${share} of the window`]),
    ...(document.documentElement.scrollHeight > innerHeight ? ['the window scrolls'] : []),
  ];
}
