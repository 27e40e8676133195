/** The environment variables through which the code under test finds the broker. */
import type { Broker } from './broker.js';

/**
 * Sets the variables, and returns a function that restores them. A developer's environment may name real servers, so
 * existing values are replaced, except for a registry URL that EVENTLOG_KEEP_VARIABLES names.
 */
export function setVariables(environment: NodeJS.ProcessEnv, broker: Broker): () => void {
  const { KAFKA_BOOTSTRAP_SERVERS, KAFKA_SCHEMA_REGISTRY_URL } = environment;
  environment.KAFKA_BOOTSTRAP_SERVERS = broker.address;
  if (!environment.EVENTLOG_KEEP_VARIABLES?.split(/[\s,]+/).includes('KAFKA_SCHEMA_REGISTRY_URL')) {
    environment.KAFKA_SCHEMA_REGISTRY_URL = broker.schemaRegistryUrl;
  }
  return () => {
    for (const [name, value] of Object.entries({ KAFKA_BOOTSTRAP_SERVERS, KAFKA_SCHEMA_REGISTRY_URL })) {
      if (value === undefined) delete environment[name];
      else environment[name] = value;
    }
  };
}
