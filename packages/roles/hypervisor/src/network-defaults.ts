/** The defaults of the kind `network`. The client needs them too, and must not load the role SDK with the schema. */
export const NETWORK_DEFAULTS = { vxlan: 1, bridge: '', nameServers: [] as string[], range: '' }
