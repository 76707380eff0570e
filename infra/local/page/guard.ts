/**
 * Decides which requests the page accepts. It listens on a loopback address, but that does not protect it from web
 * pages in the operator's browser, from host names that resolve to 127.0.0.1 (DNS rebinding), and from other users of
 * this machine. Pure.
 */

export interface RequestFacts {
  readonly method: string;
  /** Path of the URL, without the query. */
  readonly path: string;
  readonly host: string | undefined;
  readonly origin: string | undefined;
  /**
   * `Sec-Fetch-Site`, `-Mode` and `-Dest` (W3C Fetch Metadata). Browsers send them, and web pages cannot change them.
   */
  readonly fetchSite: string | undefined;
  readonly fetchMode: string | undefined;
  readonly fetchDest: string | undefined;
  readonly token: string | undefined;
  readonly contentType: string | undefined;
}

export interface Refusal {
  readonly status: 403 | 405 | 415 | 421;
  readonly field: string;
  readonly message: string;
}

/** The header with the token. Another origin needs a preflight request to set it, and the server answers none. */
export const tokenHeader = 'x-etcd-appliance-token';

/**
 * @param hosts `Host` values of this server, such as `127.0.0.1:8080`
 * @param tokenMatches compares in constant time
 * @returns null if the request is allowed
 */
export function refusalOf(
  request: RequestFacts,
  hosts: readonly string[],
  tokenMatches: (token: string) => boolean,
): Refusal | null {
  const host = request.host?.toLowerCase();
  if (host === undefined || !hosts.includes(host)) {
    return {
      status: 421,
      field: 'Host',
      message: `this server only accepts requests for ${hosts.join(' and ')}. Forward its port under the same number, or choose another with --port`,
    };
  }
  if (request.origin !== undefined && request.origin !== `http://${host}`) {
    return { status: 403, field: 'Origin', message: 'requests from pages of another origin are not allowed' };
  }
  if (!isFromHere(request.fetchSite) && !isLink(request)) {
    return { status: 403, field: 'Sec-Fetch-Site', message: 'requests from pages of another origin are not allowed' };
  }
  if (request.method === 'GET' || request.method === 'HEAD') return null;
  if (request.method !== 'POST' && request.method !== 'PUT') {
    return {
      status: 405,
      field: 'method',
      message: `the method ${request.method} is not supported; GET /api lists the routes`,
    };
  }
  if (request.token === undefined || !tokenMatches(request.token)) {
    return {
      status: 403,
      field: 'X-Etcd-Appliance-Token',
      message:
        'is missing or belongs to an earlier start of this server. The token is at the end of the URL that npm start printed, and in endpoints.json',
    };
  }
  if (!/^application\/json(\s*;|$)/i.test(request.contentType ?? '')) {
    return { status: 415, field: 'Content-Type', message: 'must be application/json' };
  }
  return null;
}

/**
 * `none` stands for an address that was typed or opened outside the browser. Another port of the same address is
 * `same-site`, and not trusted.
 */
function isFromHere(fetchSite: string | undefined): boolean {
  return fetchSite === undefined || fetchSite === 'same-origin' || fetchSite === 'none';
}

/** Returns true for a link to the page. The page opens, and the page with the link cannot read it. */
function isLink({ method, path, fetchMode, fetchDest }: RequestFacts): boolean {
  return method === 'GET' && path === '/' && fetchMode === 'navigate' && fetchDest === 'document';
}
