/** Lets local functions and instances reach GitHub as this machine does. */

/** Returns the variables that they inherit. Their calls to the local AWS and to etcd use no proxy. */
export function readInternetVariables(): Readonly<Record<string, string>> {
  const isInherited = (name: string) => /^(https_proxy|no_proxy|node_extra_ca_certs)$/i.test(name);
  return Object.fromEntries(
    Object.entries(process.env as Record<string, string>).filter(([name]) => isInherited(name)),
  );
}
