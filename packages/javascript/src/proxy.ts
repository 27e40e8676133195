/** Makes Schema Registry clients bypass a corporate proxy, which cannot reach this machine. */
export function passProxy(environment: NodeJS.ProcessEnv): void {
  if (!['HTTP_PROXY', 'http_proxy', 'ALL_PROXY', 'all_proxy'].some((name) => environment[name])) return;
  const { no_proxy: lower, NO_PROXY: upper } = environment;
  for (const [name, hosts] of Object.entries({ no_proxy: lower || upper, NO_PROXY: upper || lower })) {
    const isPassed = hosts?.split(',').some((host) => ['127.0.0.1', '*'].includes(host.trim()));
    environment[name] = isPassed ? hosts : [hosts, '127.0.0.1'].filter(Boolean).join(',');
  }
}
