/**
 * A glossary of old names, each with the field's term for the same thing; old-names.ts reports them.
 *
 * Names are written as in file names: `taking-over` also stands for `takingOver`, and `patience` for `patienceTicks`. A
 * name belongs here only if it is never right in the packages it is listed for.
 */

/** By packages or top-level folders: old names, and what to say instead. */
export const GLOSSARY: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  raft: {
    hurry: 'heartbeatInterval',
    'is-calm': 'isIdle',
    lapse: 'clock jump or lease expiry',
    leasing: 'leaderLease',
    lending: 'candidate catch-up',
    losing: 'leader failure detection',
    mend: 'repairLog',
    pacing: 'idle heartbeat interval',
    patience: 'electionTimeout',
    repairing: 'logRepair',
    standing: 'role',
    urge: 'sendTimeoutNow'
  },
  'raft, kernel, swim, feed': {
    lull: 'advance',
    quiet: 'idle, or next deadline'
  },
  kernel: {
    admitting: 'join handling',
    asking: 'request forwarding',
    believing: 'trust rules',
    expiring: 'member removal',
    granting: 'role assignment',
    knowing: 'request deduplication',
    lacking: 'join readiness',
    locating: 'leader discovery',
    peering: 'peer authorization',
    settling: 'reconcile loop',
    tasking: 'task collection'
  },
  'kernel, control, agent': {
    whereabouts: 'advertisedAddress'
  },
  swim: {
    judging: 'failureReports',
    relaying: 'indirectProbe',
    'scout, scouts': 'indirect prober'
  },
  feed: {
    reborn: 'restarted',
    shun: 'backOff',
    spreading: 'gossip'
  },
  net: {
    bypass: 'frameTransport',
    deaf: 'noop',
    ears: 'handlers',
    'knock, knocking': 'connect probe',
    retiring: 'connection pruning',
    weather: 'faultPolicy'
  },
  'wal, db': {
    desk: 'buffer',
    patience: 'groupCommitDelay',
    underway: 'unsynced'
  },
  control: {
    'taking-over': 'node replacement'
  },
  agent: {
    acquaintance: 'peerCache',
    decree: 'forcedConfiguration',
    'first-words': 'deferred API load',
    glance: 'cachedStatus',
    keeper: 'supervisor',
    keeping: 'supervisor',
    'mark-of, marked-row, when-marked': 'outcome, or highWaterMark',
    newcomers: 'joinRpc',
    proposing: 'writeCommands',
    'read-rounds': 'readIndexBatching',
    situation: 'a name with its subject, such as ConsumerPositions',
    'standing-of': 'positionStatusOf',
    steadiness: 'pauseDetection',
    wish: 'request'
  },
  'role-certificates': {
    standing: 'certificateStatus'
  },
  'role-dns': {
    remembering: 'responseCache',
    telling: 'workerMessages',
    tray: 'datagramBatch'
  },
  'api, role, cli': {
    'address-test': 'ipv6Pattern',
    'call-line': 'NDJSON call',
    rouse: 'restart'
  },
  'sim, test': {
    doors: 'joinProtocol',
    epilogue: 'healthyPhase',
    habits: 'workload',
    platter: 'simulatedDisk',
    'scribe, scribes': 'recording role',
    stranded: 'manual recovery'
  },
  'raft, swim, control, feed, kernel, wire, wal, db, net, api, agent, cli, sim': {
    refusal: 'error'
  }
}
