/** The tags of objects (S3 guide: Categorizing your objects using tags; API reference: PutObjectTagging). */

import type { IncomingMessage, ServerResponse } from 'node:http';
import { escapeMarkup } from '../../../cli/shared/text.ts';
import { all, parseXml, textAt } from '../wire/parseXml.ts';
import { readBody } from '../wire/request.ts';
import { AwsError } from '../wire/service.ts';
import { checkedTags, notHere, present, xml } from './objects.ts';
import type { ObjectStore } from './store.ts';

/** Handles the requests with `?tagging`. */
export async function onTags(
  store: ObjectStore,
  bucket: string,
  key: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  present(store.describe(bucket, key), bucket, key);
  if (request.method === 'GET') {
    const tags = Object.entries(store.tagsOf(bucket, key)).map(
      ([name, value]) => `<Tag><Key>${escapeMarkup(name)}</Key><Value>${escapeMarkup(value)}</Value></Tag>`,
    );
    return xml(response, `<Tagging><TagSet>${tags.join('')}</TagSet></Tagging>`);
  }
  if (request.method === 'PUT') store.setTags(bucket, key, checkedTags(tagsIn(String(await readBody(request)))));
  else if (request.method === 'DELETE') store.setTags(bucket, key, {});
  else throw notHere(request);
  response.writeHead(request.method === 'DELETE' ? 204 : 200).end();
}

function tagsIn(body: string): readonly (readonly [key: string, value: string])[] {
  const [set] = all(parseXml(body), 'TagSet');
  if (set === undefined) throw new AwsError('MalformedXML', 'The XML provided does not match the schema.');
  return all(set, 'Tag').map((tag) => [textAt(tag, 'Key'), textAt(tag, 'Value')]);
}
