# Starts a script of package.json: installs the packages if needed, with whichever Node is on the PATH, and runs the
# given file with the project's own Node. With `exec`, that process gets the signals that npm passes on.
node infra/package/install.mjs && exec node_modules/.bin/node "$@"
