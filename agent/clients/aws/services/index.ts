/**
 * The services that the agent calls. Each is loaded at its first call. Its file exports the client, and the commands and
 * paginators that are in use, so that the bundle contains no others.
 */
export const services = {
  autoscaling: () => import('./autoscaling.ts'),
  cloudformation: () => import('./cloudformation.ts'),
  dynamodb: () => import('./dynamodb.ts'),
  ec2: () => import('./ec2.ts'),
  elasticloadbalancing: () => import('./elasticloadbalancing.ts'),
  lambda: () => import('./lambda.ts'),
  logs: () => import('./logs.ts'),
  route53: () => import('./route53.ts'),
  s3: () => import('./s3.ts'),
  secretsmanager: () => import('./secrets.ts'),
  states: () => import('./states.ts'),
};

export type ServiceName = keyof typeof services;
type Exports<S extends ServiceName> = Awaited<ReturnType<(typeof services)[S]>>;

/** Input and output of each operation that has a command, by the operation's name. */
export type ServiceCommands<S extends ServiceName> = {
  [Name in keyof Exports<S> as Name extends `${infer Operation}Command` ? Operation : never]: OfCommand<
    Exports<S>[Name]
  >;
};
type OfCommand<Class> = Class extends new (
  input: never,
) => {
  readonly input: infer Input;
  resolveMiddleware(...args: never[]): (args: never) => Promise<{ output: infer Output }>;
}
  ? { input: Input; output: Output }
  : never;

/** The same for each operation that has a paginator. */
export type Lists<S extends ServiceName> = {
  [Name in keyof Exports<S> as Name extends `paginate${infer Operation}` ? Operation : never]: OfList<Exports<S>[Name]>;
};
type OfList<Paginator> = Paginator extends (config: never, input: infer Input) => AsyncIterable<infer Output>
  ? { input: Input; output: Output }
  : never;

export type InputOf<Operation> = Operation extends { input: infer Input } ? Input : never;
export type OutputOf<Operation> = Operation extends { output: infer Output } ? Output : never;
