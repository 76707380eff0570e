/** moto's server, an independent implementation of AWS's APIs for comparison. */
import { type PythonServer, startPythonServer } from './pythonTools.ts';

export interface MotoOptions {
  /** Port on localhost that receives the calls of the Tasks. Without it, Tasks cannot call services. */
  readonly taskPort?: number;
}

/**
 * moto serves each request in a thread, and takes no lock between a write's condition and the write
 * (moto/dynamodb/models/table.py, `put_item`). DynamoDB does both atomically. Port 0 selects a free port.
 */
const program = `
from threading import RLock
from moto.dynamodb.responses import DynamoHandler
from moto.server import main

lock, call_action = RLock(), DynamoHandler.call_action
def call_action_alone(handler):
    with lock:
        return call_action(handler)
DynamoHandler.call_action = call_action_alone

main(['-H', '127.0.0.1', '-p', '0'])
`;

export async function startMoto({ taskPort }: MotoOptions = {}): Promise<PythonServer> {
  const moto = await startPythonServer('moto', program, taskPort === undefined ? {} : { MOTO_PORT: String(taskPort) });
  await executeStateMachines(moto.endpoint);
  return moto;
}

async function executeStateMachines(endpoint: string): Promise<void> {
  const body = JSON.stringify({ stepfunctions: { execute_state_machine: true } });
  const answer = await fetch(`${endpoint}/moto-api/config`, { method: 'POST', body });
  if (!answer.ok) throw new Error(`moto rejected its configuration: ${answer.status} ${await answer.text()}`);
}
