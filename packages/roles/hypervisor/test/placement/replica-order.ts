/** Replicas as the deployer defines them. */
import { type ReplicaOrder, replicaDefinition, serviceSpec } from '@hivemind/contracts'

export const replicaOf = (spec: object, order: Partial<ReplicaOrder> = {}): Record<string, unknown> =>
  replicaDefinition({
    application: 'shop',
    service: 'web',
    revision: '1',
    spec: serviceSpec.parse({ image: 'tools', ...spec }),
    images: { image: { sha256: 'a'.repeat(64) } },
    secret: '',
    networks: [],
    services: [],
    volumeName: name => name,
    ...order
  })
