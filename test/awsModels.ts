/** `npm run aws-models`: extracts from botocore the API models of the operations that the local AWS has. */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { type Member, type ModelShape, modelsFile, type Paging } from '../infra/local/aws/strict/models.ts';
import { compiled } from '../infra/local/aws/strict/shapes.ts';
import { serviceShapes } from '../infra/local/aws/wire/schemas.ts';
import { installPythonTool } from './pythonTools.ts';

/** botocore's folders, where they differ from the name in the credential scope. */
const folders: Readonly<Record<string, string>> = {
  elasticloadbalancing: 'elbv2',
  monitoring: 'cloudwatch',
  servicequotas: 'service-quotas',
  states: 'stepfunctions',
};

/** The operations of the other services are those that the sources of the local AWS define. */
const unnamed: Readonly<Record<string, RegExp>> = {
  dynamodb: /^((Create|Delete|Describe|Update)Table|ListTables|(Get|Put|Update|Delete|Batch\w+)Item|Query|Scan)$/,
  freetier: /^GetAccountPlanState$/,
  s3: new RegExp(
    '^((Create|Delete|Head)Bucket|GetBucketLocation|List(Buckets|ObjectsV2|ObjectVersions|MultipartUploads)|' +
      '(Get|Head|Put|Copy|Delete)Object|(Get|Put|Delete)ObjectTagging|(Create|Complete|Abort)MultipartUpload|UploadPart(Copy)?)$',
  ),
};

interface Published {
  readonly operations: Readonly<
    Record<
      string,
      {
        readonly input?: Member;
        readonly output?: Member;
        readonly http: { readonly method: string; readonly requestUri: string };
      }
    >
  >;
  readonly shapes: Readonly<Record<string, ModelShape>>;
}

type Paginator = Partial<Record<'input_token' | 'output_token' | 'limit_key' | 'result_key', string | string[]>>;

const python = await installPythonTool('botocore');
const asked = ['-c', 'import botocore; print(botocore.__version__); print(botocore.__file__)'];
const [version, entry = ''] = execFileSync(python, asked, { encoding: 'utf8' }).split('\n');
const localAws = dirname(dirname(modelsFile));
const sources = globSync('**/*.ts', { cwd: localAws }).filter((file) => !/^(strict|iam\/actions)\//.test(file));
const words = new Set(
  sources.flatMap((file) => readFileSync(join(localAws, file), 'utf8').match(/\w+(?=[:(])/g) ?? []),
);

/** Reads a file of the newest API version. */
function published(service: string, name: string): unknown {
  const versions = join(dirname(entry), 'data', folders[service] ?? service);
  const file = join(versions, readdirSync(versions).sort().at(-1) ?? '', name);
  return JSON.parse(String(existsSync(file) ? readFileSync(file) : gunzipSync(readFileSync(`${file}.gz`))));
}

/** Returns the rules in which a model differs from the service's responses. */
function correctionsOf(service: string, { shapes }: Published): Readonly<Record<string, Partial<ModelShape>>> {
  // Only later pages have a `Marker` (API reference: ListHostedZones).
  if (service === 'route53')
    return { ListHostedZonesResponse: { required: ['HostedZones', 'IsTruncated', 'MaxItems'] } };
  if (service !== 'cloudformation') return {};
  // The events of the stack itself have its status.
  const statuses = [shapes.ResourceStatus, shapes.StackStatus].flatMap((shape) => shape?.enum ?? []);
  return { ResourceStatus: { enum: [...new Set(statuses)] } };
}

function extract(service: string): string {
  const model = published(service, 'service-2.json') as Published;
  const { pagination } = published(service, 'paginators-1.json') as { pagination: Record<string, Paginator> };
  const corrections = correctionsOf(service, model);
  const isS3 = service === 's3';
  // The SDK, whose schemas decode the requests, has a number for this string.
  const shapes: Record<string, object> = service === 'route53' ? { PageMaxItems: { type: 'integer' } } : {};

  function add({ shape, location, locationName }: Member): object {
    if (shapes[shape] === undefined) {
      // Shapes can contain themselves.
      shapes[shape] = {};
      const { type, min, max, enum: values, pattern, required, ...parts } = model.shapes[shape] as ModelShape;
      const [member, key, value] = [parts.member, parts.key, parts.value].map((part) => part && add(part));
      const members = parts.members && Object.fromEntries(Object.entries(parts.members).map(([n, m]) => [n, add(m)]));
      // The checks of S3 do not read bodies.
      const inHead = (name: string) => !isS3 || !shape.endsWith('Request') || parts.members?.[name]?.location;
      const rules = { min, max, enum: values, pattern: usable(pattern), required: required?.filter(inHead) };
      shapes[shape] = { type, ...rules, ...corrections[shape], members, member, key, value };
    }
    return isS3 && location ? { shape, location, locationName } : { shape };
  }

  const operations = Object.entries(model.operations)
    .filter(([name]) => unnamed[service]?.test(name) ?? words.has(name))
    .map(([name, { input, http, ...more }]) => {
      // The wire does not encode the responses of the other services.
      const output = service in serviceShapes ? more.output : undefined;
      for (const part of [input, output]) if (part) add(part);
      const route = isS3 ? { method: http.method, requestUri: http.requestUri } : undefined;
      return [
        name,
        { input: input?.shape, output: output?.shape, http: route, paging: pagingOf(pagination[name]) },
      ] as const;
    });
  const rows = (entries: readonly (readonly [string, object])[]) =>
    entries.map(([name, value]) => `"${name}":${JSON.stringify(value)}`).join(',\n');
  return `"${service}":{"operations":{\n${rows(operations)}\n},"shapes":{\n${rows(Object.entries(shapes).sort())}\n}}`;
}

/** Leaves out patterns in a syntax that only Java has. */
function usable(pattern: string | undefined): string | undefined {
  try {
    return pattern && compiled(pattern) && pattern;
  } catch {
    return undefined;
  }
}

function pagingOf({ input_token, output_token, limit_key, result_key }: Paginator = {}): Paging | undefined {
  const [items] = [result_key].flat();
  if (typeof input_token !== 'string' || typeof output_token !== 'string' || items === undefined) return undefined;
  return { inputToken: input_token, outputToken: output_token, items, ...(limit_key && { limit: String(limit_key) }) };
}

const credit =
  `Extracted by npm run aws-models from botocore ${version}, without documentation, errors and other operations. ` +
  'Copyright 2012-2022 Amazon.com, Inc. or its affiliates. Apache License 2.0: https://www.apache.org/licenses/LICENSE-2.0';
const services = [...Object.keys(serviceShapes), ...Object.keys(unnamed)].sort().map(extract);
writeFileSync(modelsFile, `{"credit":"${credit}",\n"services":{\n${services.join(',\n')}\n}}\n`);
