/** All commands of an agent. protocol.ts imports only their types, so that a sender does not load the schemas. */

import { adoptionCommands } from './adoption.ts';
import type { Declaration } from './declaration.ts';
import { drillCommands } from './drill.ts';
import { memberCommands } from './member.ts';
import { recoveryCommands } from './recovery.ts';
import { regionCommands } from './regions.ts';
import { securityCommands } from './security.ts';
import { upgradeCommands } from './upgrade.ts';

export const commands = {
  ...memberCommands,
  ...upgradeCommands,
  ...securityCommands,
  ...regionCommands,
  ...recoveryCommands,
  ...adoptionCommands,
  ...drillCommands,
};

export function onlyReads(name: keyof typeof commands): boolean {
  const declaration: Declaration = commands[name];
  return declaration.onlyReads === true;
}
