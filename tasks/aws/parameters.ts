/** SSM parameters: images, and the values that the stacks of two regions exchange. */
import { DeleteParameterCommand, GetParameterCommand, PutParameterCommand, SSMClient } from '@aws-sdk/client-ssm';
import { perRegion } from './clients.ts';

const client = perRegion((region) => new SSMClient({ region }));

export async function putParameter(region: string, Name: string, Value: string, DataType?: string): Promise<void> {
  await client(region).send(
    new PutParameterCommand({ Name, Value, Type: 'String', Overwrite: true, ...(DataType && { DataType }) }),
  );
}

/** Returns null if the parameter does not exist. */
export async function getParameter(region: string, Name: string): Promise<string | null> {
  try {
    return (await client(region).send(new GetParameterCommand({ Name }))).Parameter?.Value ?? null;
  } catch (error) {
    if ((error as Error).name === 'ParameterNotFound') return null;
    throw error;
  }
}

/** Deletes a parameter, if it exists. */
export async function deleteParameter(region: string, Name: string): Promise<void> {
  try {
    await client(region).send(new DeleteParameterCommand({ Name }));
  } catch (error) {
    if ((error as Error).name !== 'ParameterNotFound') throw error;
  }
}
