// Ends the process unless it runs on Linux. The agent and the local AWS need /proc, GNU tools and all of 127.0.0.0/8.
// This is plain JavaScript without dependencies, because it runs before anything is installed.
const devContainer = 'open a clone of the repository in its dev container (.devcontainer/devcontainer.json)';

if (process.platform !== 'linux') {
  const system = { darwin: 'macOS', win32: 'Windows' }[process.platform] ?? process.platform;
  const advice =
    system === 'Windows'
      ? `Run all commands in WSL 2, or ${devContainer}.`
      : `To run them, ${devContainer}.\n\`cdk deploy\` and the commands for a cluster on AWS do not need Linux.`;
  console.error(
    `A local cluster and the tests need Linux, but this is ${system}.\n${advice}\nThe steps are in docs/local.md#macos-and-windows`,
  );
  process.exit(1);
}
