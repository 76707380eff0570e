import { expect, test } from '@jest/globals';
import { html } from '../../../../infra/local/rehearse/report/html.ts';

test('inserted values are escaped, markup is not, and null inserts nothing', () => {
  const name = `<script>alert("a & b")</script>'`;
  const inner = [html`<b>${1.005}</b>`, name, null];
  expect(html`<p title="${name}">${inner}</p>`.text).toBe(
    '<p title="&#60;script&#62;alert(&#34;a &#38; b&#34;)&#60;/script&#62;&#39;"><b>1</b>&#60;script&#62;alert(&#34;a &#38; b&#34;)&#60;/script&#62;&#39;</p>',
  );
});
