// Ends the process if Node is older than `engines` of package.json says, which npm does not enforce. This is plain
// JavaScript without dependencies, because it runs with any Node.
const oldest = 26;

if (Number.parseInt(process.versions.node, 10) < oldest) {
  console.error(
    `Node ${oldest} or later is required, but this is ${process.version}: install it from https://nodejs.org`,
  );
  process.exit(1);
}
