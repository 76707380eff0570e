// jest's `--filter`: the files that runJest.ts has listed. jest would print all of them if they were arguments.
// It loads a filter with `require`, and calls the module itself.
const { readFileSync } = require('node:fs');

module.exports = (paths) => {
  const listed = new Set(readFileSync(process.env.TEST_LIST, 'utf8').split('\n'));
  return { filtered: paths.filter((path) => listed.has(path)) };
};
