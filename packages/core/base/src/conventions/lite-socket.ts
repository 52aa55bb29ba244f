/** Where an agent tells every account of its machine how the cluster is. Pure. */

export const SYSTEM_DATA_DIRECTORY = '/var/lib/hivemind'

/** It is outside the data directory, which only the agent's own account can enter. */
export const SYSTEM_LITE_SOCKET = '/run/hivemind/lite.sock'

/** Names another socket, for the agent and for `hivemind-lite`. An agent with another data directory needs it. */
export const LITE_SOCKET_VARIABLE = 'HIVEMIND_LITE_SOCKET'

/** The socket beside it that lists the instances of services. */
export const servicesSocketOf = (liteSocket: string): string => `${liteSocket}.services`
