/** Units in a second of wall time, and in a second of the CPU time of all threads. */
export async function rateOf(units: number, work: () => Promise<unknown>) {
  const [began, before] = [performance.now(), process.cpuUsage()];
  await work();
  const { user, system } = process.cpuUsage(before);
  return { wall: 1000 * units / (performance.now() - began), cpu: 1e6 * units / (user + system) };
}
