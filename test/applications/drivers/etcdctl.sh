# Runs one etcdctl for each request, with the environment of the recipe. driver.ts describes the input and the output.
prefix=/tools/
# With its path, by which the test finds a process that is left.
etcdctl=$(command -v etcdctl)

# etcdctl exits when its member has no leader, and docs/clients.md says to start it again. No other exit is repaired.
report_missing_leader() {
  while read -r message; do
    echo "$message" >&2
    if [ "$message" = 'watch was canceled (etcdserver: no leader)' ]; then sleep 1; echo unwatched; fi
  done
}

# The watch has its own pipe: its lines can be longer than an atomic write.
watch_from() {
  "$etcdctl" watch --prefix $prefix --rev "$1" --write-out json 2> >(report_missing_leader) >&3 &
  watch=$!
}

watch_from "$FROM"
echo ready

# Each write is a subshell that prints one short line. Lists are requested while no write is open.
while read -r verb id; do
  if [ "$verb" = watch ]; then watch_from "$id"; continue; fi
  if [ "$verb" = put ]; then request=(put "$prefix$id" x); else request=(get --prefix $prefix --keys-only); fi
  if answer=$("$etcdctl" "${request[@]}" 2>&1); then echo ok "$id" $answer; else echo failed "$id" $answer; fi &
done
kill $watch
wait
