/**
 * Splits the lists that services return whole, so that a caller fails if it reads only one page or stops at an empty
 * one. S3, DynamoDB and the record sets of Route 53 have other tokens, and shorten their first pages themselves.
 */
import { AwsError } from '../wire/service.ts';
import { modelOf } from './models.ts';

type Fields = Readonly<Record<string, unknown>>;

/**
 * Returns a page.
 * @param whole returns the service's response, and is not called for the later pages of it
 */
export type Pages = (
  service: string,
  operation: string,
  input: Fields,
  whole: () => Promise<unknown>,
) => Promise<unknown>;

/** Returns the number of items on the first page; null if the list is not split. */
function firstLength(service: string, operation: string, input: Fields): number | null {
  switch (service) {
    // EC2 cuts a page before it filters (github.com/aws/aws-sdk-js/issues/940, github.com/boto/botocore/pull/1837).
    // Requests by ids need no pages (developer guide: Pagination in the Amazon EC2 API).
    case 'ec2':
      return Object.keys(input).some((field) => field.endsWith('Ids')) ? null : 0;
    // "A response can contain fewer items" (API reference: MaxRecords); with filters none (github.com/boto/boto3/issues/3458).
    case 'autoscaling':
      return input.Filters === undefined ? 1 : 0;
    // "A returned page might only be partially full, or even empty" (API reference: FilterLogEvents).
    case 'logs':
      return 0;
    // "The actual number of results returned per call might be fewer" (API reference: maxResults), without a minimum.
    // Callers poll the history, which has no filter.
    case 'states':
      return operation === 'GetExecutionHistory' ? 1 : 0;
    // It shortens its first page itself, since `IsTruncated` must change too.
    case 'route53':
      return operation === 'ListHostedZones' ? null : 1;
    default:
      return 1;
  }
}

/** The page after an empty one. It is the smallest that EC2 lets a caller ask for. A third page has the rest. */
const smallLength = 5;
/** Number of lists that can be continued. A token can be used again, as by a caller that retries. */
const kept = 500;
const tokenPrefix = 'page-';

interface Rest {
  /** The request without its token and its limit, which every page must repeat. */
  readonly question: string;
  readonly output: Fields;
  readonly length: number;
}

export function createPages(): Pages {
  const rests = new Map<string, Rest>();
  let count = 0;

  return async (service, operation, input, whole) => {
    const paging = modelOf(service).operations[operation]?.paging;
    const first = firstLength(service, operation, input);
    if (paging === undefined || first === null) return whole();
    const { inputToken, outputToken, items, limit = '' } = paging;
    const { [inputToken]: token, [limit]: most, ...asked } = input;
    const question = `${service} ${operation} ${JSON.stringify(asked)}`;

    function page(output: Fields, wanted: number): Fields {
      const all = (output[items] ?? []) as readonly unknown[];
      const length = Math.min(wanted, Number(most) || wanted);
      if (all.length <= length) return output;
      const next = `${tokenPrefix}${++count}`;
      const rest = { ...output, [items]: all.slice(length) };
      rests.set(next, { question, output: rest, length: length === 0 ? smallLength : all.length });
      rests.delete(`${tokenPrefix}${count - kept}`);
      return { ...output, [items]: all.slice(0, length), [outputToken]: next };
    }

    if (token === undefined) return page(((await whole()) ?? {}) as Fields, first);
    // The service's own token, from the last of these pages.
    if (!String(token).startsWith(tokenPrefix)) return whole();
    const rest = rests.get(String(token));
    if (rest?.question !== question)
      throw new AwsError('InvalidNextToken', `The token ${token} has expired, or belongs to another request.`);
    return page(rest.output, rest.length);
  };
}
