/** The files of the manual that are generated from the code. */
import { alarmsPage } from './alarmsPage.ts';
import { commandsPage } from './commandsPage.ts';
import { constructPage } from './constructPage.ts';
import { machinePictures, machinesPage } from './machinesPage.ts';
import { metricsPage } from './metricsPage.ts';
import { releasesPage } from './releasesPage.ts';
import { settingsPage } from './settingsPage.ts';
import { tablePage } from './tablePage.ts';

/** For each path from the project's folder, the function that returns its text. */
export const generatedPages: Readonly<Record<string, () => string | Promise<string>>> = {
  'docs/settings.md': settingsPage,
  'docs/construct.md': constructPage,
  'docs/internals/table.md': tablePage,
  'docs/state-machines.md': machinesPage,
  'docs/command-reference.md': commandsPage,
  'docs/alarms.md': alarmsPage,
  'docs/metrics.md': metricsPage,
  'docs/supported-releases.md': releasesPage,
  ...machinePictures,
};
