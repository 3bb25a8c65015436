import ClusterState
import Releases
import Testing
import Wire

@testable import HomeRecords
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

    @Test("without its settings, it closes the releases whose private pages the other home may not know")
    mutating func unknownReleases() throws {
        var second = SyncedHome(2, hasJoined: true)
        first.protect("/private")
        for number in 1...2 { first.publish(number) }
        second.take(from: first)
        first.publish(3)
        let before = try #require(second.sentEntries)
        #expect(UnknownReleases.find(in: first.site, states: [before]) == [SyncedHome.releaseID(3).prefix])
        second.open("/private")
        let after = try #require(second.sentEntries)
        let expected = Set([1, 3].map { SyncedHome.releaseID($0).prefix })
        #expect(UnknownReleases.find(in: first.site, states: [after]) == expected)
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
