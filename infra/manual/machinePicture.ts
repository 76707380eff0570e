/** Draws a state machine for the manual, with the layout that the page of a local cluster uses. */
import type { Definition } from '../local/page/definition.ts';
import { graphOf } from '../local/page/graph.ts';
import { svgOf } from '../local/page/svg.ts';

/** The white background keeps the picture readable in GitHub's dark theme. */
const style = `<style>
text { font-family: Helvetica, Arial, sans-serif; font-size: 12px; fill: #1f2937 }
.edge text, .terminal text { fill: #4b5563 }
.edge path, .terminal ellipse, .cluster > path { stroke: #6b7280 }
.edge polygon, .exit ellipse { fill: #6b7280; stroke: #6b7280 }
.state > path, .state > polygon { fill: #eff6ff; stroke: #2563eb }
.kind-choice > polygon { fill: #fffbeb; stroke: #b45309 }
.kind-succeed > path { fill: #ecfdf5; stroke: #047857 }
.kind-fail > polygon { fill: #fef2f2; stroke: #b91c1c }
.after-error.state > path, .after-error.state > polygon { fill: white; stroke: #d1d5db }
.after-error.edge path { stroke: #d1d5db }
.after-error.edge polygon { fill: #d1d5db; stroke: #d1d5db }
.after-error text { fill: #6b7280 }
</style>
<rect x="-10%" y="-10%" width="120%" height="120%" fill="white"/>`;

/** Returns the text of an SVG file. */
export async function drawMachine(definition: Definition): Promise<string> {
  const drawing = await svgOf(graphOf(definition));
  // Graphviz numbers its elements, so one new state would change the rest of the file.
  const withoutNames = drawing
    .slice(drawing.indexOf('<svg'))
    .replaceAll(/<!--.*?-->\n|<title>.*?<\/title>\n| id="[^"]*"| font-(family|size)="[^"]*"/gs, '');
  return `<!-- Written by npm run docs from workflows/. -->\n${withoutNames.replace(/<svg[^>]*>/, `$&\n${style}`)}`;
}
