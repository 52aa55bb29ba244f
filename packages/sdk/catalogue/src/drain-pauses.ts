/** The problem that stands for the pause of a service during a drain, and those that such a pause can cause. Pure. */

interface Typed {
  readonly role: string
  readonly type: string
}

const SYMPTOMS: ReadonlySet<string> = new Set([
  'nginx no-instance',
  'nginx connection-refused',
  'nginx server-errors',
  'nginx instance-ejected',
  'nginx test-fails',
  'hivemind-deployer replicas-missing',
  'hivemind-deployer replica-restarts',
  'hypervisor guest-fails'
])

export const isDrainPause = ({ role, type }: Typed): boolean => role === 'placement' && type === 'drain-pause'

export const mayFollowPause = ({ role, type }: Typed): boolean => SYMPTOMS.has(`${role} ${type}`)
