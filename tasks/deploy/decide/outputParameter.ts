/** SSM parameter with the value of an output, in the region of its stack. */
export function outputParameter(cluster: string, output: string): string {
  return `/etcd-appliance/${cluster}/outputs/${output}`;
}
