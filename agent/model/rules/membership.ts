/** Returns the quorum for a number of voters: 1 -> 1, 2 -> 2, 3 -> 2, 4 -> 3, 5 -> 3, 7 -> 4. */
export function quorum(voters: number): number {
  return Math.floor(voters / 2) + 1;
}
