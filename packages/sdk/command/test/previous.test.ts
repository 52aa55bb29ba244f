/** The command line recognises the losses among the announcements of release 0.1.8. */
import { lossId } from '@hivemind/base'
import { impactOfText } from '@hivemind/catalogue'
import t from 'tap'

/** The role, the loss or `-` for none, and the text. */
const CASES = `
nginx opens:a.test removes the password and the allow list of a.test/, which opens it to everybody
nginx opens:a.test/x removes "deny ::1" of a.test/x and allows access to a.test/x with either the password or an allowed address, which opens it to everybody
nginx opens:a.test allows access to a.test/ with either the password or an allowed address, which opens it to users with a password
nginx opens:tcp:5432 opens tcp:5432 to 10.0.0.0/8, 192.0.2.1, beyond its current allow list
nginx opens:b.test opens b.test/ to everybody, while a.test/ of the same service admits nobody
nginx - opens service:db at tcp:5432 to anyone who can reach a balancer; use "allow" to restrict clients
nginx - removes the service name web from DNS
accounts opens:user/ada restores access for the user ada, whose access ended on 2029-01-31
accounts opens:user/ada enables the disabled user ada
accounts unprotects:user/ada removes the quota of the user ada
accounts - loses the ssh traffic that b has counted but not delivered, so the usage of 2030-01 stays incomplete
accounts - ends the sessions of the user ada
ssh-proxy opens:ssh-proxy/deny takes *:25 out of "deny"
hivemind-backup deletes:backups/app/shop deletes 2 of the 3 backups of app/shop
certificates unprotects:a.test leaves the route of a.test without a valid certificate
dns deletes:dns/a.test deletes all records of a.test on 10.0.0.53:53 that hivemind does not manage, except its SOA, name servers and signatures
dns opens:dns/clients lets any client query the name servers; restrict this with the "clients" setting
dns opens:dns/transfer lets 10.0.0.53 transfer the zones without a key
placement deletes:snapshots/shop drops the snapshot of shop from before release 4, which is not uploaded yet
constructor - enables the disabled user ada`

t.test('each text of a loss gets the id that this release gives it', async t => {
  for (const line of CASES.trim().split('\n')) {
    const [role = '', expected, ...words] = line.split(' ')
    const impact = impactOfText(role, words.join(' '))
    t.equal(typeof impact === 'string' ? '-' : lossId(impact), expected, line)
  }
})
