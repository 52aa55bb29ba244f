/** The conditions of the checks of whether an order must wait. */
import { APP } from '../../../src/kinds.ts'
import { ALL_ORDERS } from '../orders.ts'
import { addRun, beginRollout, MOUNT, patchApp, SITE } from '../states.ts'
import { APPLIES, type Cases, RELEASES, RESTORES, RUNS, SHRINKING } from './case.ts'

export const TIMING: Cases = {
  removalUnderway: {
    web: MOUNT,
    disturb: deployer => patchApp(deployer, { removing: true }),
    line: /^refusal: shop is being removed/,
    orders: ALL_ORDERS.filter(
      one => !['remove', 'copy', 'verify', 'run before start', 'cp before start'].includes(one)
    ),
    spared: ['remove']
  },
  unreadableApplication: {
    disturb: deployer => deployer.put(APP.name, 'shop', {}),
    line: /^refusal: the resource hivemind-app\/shop cannot be read/,
    orders: ['apply', 'env', 'apply --no-start', 'env before start', 'cancel']
  },
  restoreUnderway: {
    web: MOUNT,
    disturb: async deployer => await deployer.order('restore'),
    line: /^refusal: shop is being restored/,
    orders: [...RELEASES, 'first start', 'apply --no-start', 'env before start', 'early start'],
    spared: SHRINKING
  },
  stopBeforeUpgrade: {
    disturb: deployer => deployer.finishUpgrade(),
    line: /^refusal: release 0.1.4 cannot keep a service stopped/,
    orders: ['stop', 'apply --no-start']
  },
  stopDuringRollout: {
    web: MOUNT,
    disturb: beginRollout,
    line: /^refusal: release \d is being rolled out: wait, or/,
    orders: ['stop'],
    spared: ['remove', 'scale to 0']
  },
  startAheadOfRollout: {
    web: SITE,
    line: /^refusal: web has a route, so it must first be started together with the other services/,
    orders: ['early start'],
    spared: ['first start']
  },
  stoppedApplication: {
    disturb: async deployer => await deployer.order('stop'),
    line: /^refusal: shop is stopped: run hivemind app start shop first/,
    orders: ['apply'],
    spared: ['apply --no-start', 'rollback', 'env']
  },
  jobsWithStoppedServices: {
    next: { dependsOn: [{ service: 'migrate', condition: 'completed' }] },
    others: { db: {}, migrate: { job: true, dependsOn: [{ service: 'db', condition: 'healthy' }] } },
    disturb: async deployer => await deployer.order('stop', { services: ['db'] }),
    line: /^refusal: this release must run migrate, so begin with: hivemind app start shop db/,
    orders: ['apply'],
    spared: ['rollback', 'restart', 'env']
  },
  concurrentOrder: {
    options: { apply: { version: 7 } },
    line: /^refusal: somebody else has changed shop since this was planned/,
    orders: APPLIES
  },
  restoreDuringRollout: {
    web: MOUNT,
    disturb: beginRollout,
    line: /^refusal: release \d is being rolled out: wait, or/,
    orders: RESTORES,
    spared: ['copy']
  },
  stoppedJob: {
    disturb: deployer => patchApp(deployer, { stopped: ['report'] }),
    line: /^refusal: report is stopped/,
    orders: ['run job', 'trigger'],
    spared: ['run', 'cancel']
  },
  otherRuns: {
    web: MOUNT,
    disturb(deployer) {
      addRun(deployer, { service: 'report', state: 'running' })
      const oneOff = { revision: 'shop.web.1', program: {}, readOnly: [] }
      for (let number = 1; number <= 16; number++) addRun(deployer, { number, state: 'running', oneOff })
    },
    line: /^refusal: (run 1 of report is still running|shop is already running the maximum of 16 commands)/,
    orders: RUNS,
    spared: ['cancel']
  }
}
