/** The files of the manual that are generated from the code. */
import { alarmsPage } from './alarmsPage.ts';
import { commandsPage, listCommands } from './commandsPage.ts';
import { constructPage } from './constructPage.ts';
import { fillGeneratedParts } from './generatedParts.ts';
import { machinePictures, machinesPage } from './machinesPage.ts';
import { metricsPage } from './metricsPage.ts';
import { oldReleasesPage, releasesPage } from './releasesPage.ts';
import { settingsPage } from './settingsPage.ts';
import { tablePage } from './tablePage.ts';

/** For each path from the project's folder, the function that returns its text. */
export const generatedPages: Readonly<Record<string, (path: string) => string | Promise<string>>> = {
  'docs/settings.md': (path) => fillGeneratedParts(path, settingsPage(), constructPage()),
  'docs/commands.md': async (path) => fillGeneratedParts(path, listCommands(), await commandsPage()),
  'docs/monitoring.md': (path) => fillGeneratedParts(path, alarmsPage(), metricsPage()),
  'docs/supported-releases.md': (path) => fillGeneratedParts(path, releasesPage()),
  'docs/old-etcd.md': (path) => fillGeneratedParts(path, oldReleasesPage()),
  'docs/state-machines.md': machinesPage,
  'docs/internals/table.md': () => tablePage(),
  ...machinePictures,
};
