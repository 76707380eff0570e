# Starts a script of package.json: installs the packages if needed, and runs the given file. With `exec`, that process
# gets the signals that npm passes on.
node infra/package/install.mjs && exec node "$@"
