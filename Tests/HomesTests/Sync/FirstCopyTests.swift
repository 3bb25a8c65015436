import ClusterState
import Testing
import Wire

@testable import Homes

/// A home that has joined, while it still serves what it had before.
struct FirstCopyTests {
    private var first = SyncedHome(1)

    @Test("it takes a tunnel only once it serves the site", arguments: [nil, "{ token = 2 }"])
    mutating func tunnelWaits(ownTunnel: String?) {
        first.publish(1)
        first["tunnel", "cloudflare"] = "{}"
        var second = SyncedHome(2, hasJoined: true)
        second["tunnel", "cloudflare"] = ownTunnel
        second.delaysActivation = true
        second.take(from: first)
        #expect(second.served.isEmpty && second["tunnel", "cloudflare"] == ownTunnel)
        second.activate()
        second.take(from: first)
        #expect(second.served == first.served && second["tunnel", "cloudflare"] == "{}")
    }

    @Test("it awaits the first copy from the join until it serves the site, also after a restart")
    mutating func awaitsFirstCopy() throws {
        var own = Home(publicKey: [2], name: "parents")
        own.position = 1
        var second = SyncedHome(own.id.value, hasJoined: true)
        first.publish(1)
        second.publish(2)
        let incoming = try #require(first.sentEntries)
        #expect(SettingRegisters(second.store).awaitsFirstCopy(own) && !second.replica.plan(incoming).servesAllSites)
        second.delaysActivation = true
        second.take(from: first)
        #expect(!second.replica.isJoining && !second.replica.plan(incoming).servesAllSites)
        second.activate()
        #expect(second.replica.plan(incoming).servesAllSites)
        second.restart()
        #expect(SettingRegisters(second.store).awaitsFirstCopy(own))
        second.write([SettingRegisters.finishFirstCopy])
        #expect(!SettingRegisters(second.store).awaitsFirstCopy(own))
    }
}
