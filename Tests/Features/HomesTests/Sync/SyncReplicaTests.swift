import ClusterState
import Publishing
import Releases
import Testing
import Wire

@testable import HomeRecords
@testable import Homes

struct SyncReplicaTests {
    private var first = SyncedHome(1)
    private var second = SyncedHome(2)
    private let blog = HostName("blog.example.org")

    private func release(_ number: Int) -> ReleaseID { SyncedHome.releaseID(number) }

    private mutating func exchange() { SyncedHome.exchange(&first, &second) }

    @Test("of two concurrent releases one wins, and both homes list the other", arguments: [nil, "blog.example.org"])
    mutating func concurrentReleases(name: String?) {
        let host = name.flatMap { HostName($0) }
        first.publish(1, at: host)
        exchange()
        first.publish(2, at: host)
        second.setClock(1)
        second.publish(3, at: host)
        // The losing home has switched before the other one hears of it.
        first.take(from: second)
        exchange()
        for home in [first, second] {
            #expect(home.served[.site(host)] == release(3))
            #expect(home.listed(host) == [release(1), release(2), release(3)])
        }
        second.change { $0.remove(SyncedHome.releaseID(2), of: host, at: .zero) ?? [] }
        exchange()
        #expect(!second.listed(host).contains(release(2)))
    }

    @Test("a removed site stays removed, but a concurrent release of it isn't lost")
    mutating func removedSite() throws {
        let blog = try #require(blog)
        first.publish(1, at: blog)
        exchange()
        second.change { $0.removeSite(of: blog, at: .zero) ?? [] }
        exchange()
        #expect(first.served.isEmpty && second.served.isEmpty)
        first.publish(2, at: blog)
        exchange()
        second.change { $0.removeSite(of: blog, at: .zero) ?? [] }
        first.publish(3, at: blog)
        exchange()
        #expect(second.served == [.hostedSite(blog): release(3)] && first.served == second.served)
    }

    @Test("a home that refuses the private pages doesn't get the release")
    mutating func refusedProtection() throws {
        first.protect("/secret")
        first.publish(1)
        #expect(second.replica.plan(try #require(first.sentEntries)).isReleaseHeld)
        let didStore = second.step(first.sentEntries, refusesSettings: true)
        #expect(!didStore && second.served.isEmpty)
    }

    @Test("a path opens only after the release that was published before")
    mutating func opensAfterRelease() {
        first.protect("/secret")
        first.publish(1)
        exchange()
        first.publish(2)
        first.open("/secret")
        while second.step(first.sentEntries) {
            #expect(second.privatePaths == ["/secret"] || second.served[.mainSite] == release(2))
        }
        #expect(second.privatePaths.isEmpty)
    }

    @Test("a path that was opened while another home published behind it is private again, without its users")
    mutating func restoresPath() {
        first.protect("/secret")
        first.publish(1)
        exchange()
        first.open("/secret")
        second.publish(2)
        exchange()
        for home in [first, second] {
            #expect(home.served[.mainSite] == release(2))
            #expect(home.settings == [SettingKey(["protect", "/secret"]): "{}"])
        }
    }

    @Test("a superseded release crosses only after its home has opened the same paths")
    mutating func supersededPrivateRelease() {
        first.protect("/secret")
        first.publish(1)
        exchange()
        second.publish(2)
        first.open("/secret")
        first.setClock(1)
        first.publish(3)
        while second.served[.mainSite] != release(3), second.step(first.sentEntries) {}
        first.take(from: second)
        #expect(second.privatePaths == ["/secret"] && !first.listed().contains(release(2)))
        exchange()
        #expect(second.privatePaths.isEmpty && first.listed().contains(release(2)))
    }

    @Test("a path that a concurrent user kept private doesn't open when that user is removed")
    mutating func lastUser() {
        first.protect("/secret")
        exchange()
        first.open("/secret")
        second.protect("/secret", user: "bob")
        exchange()
        second["protect", "/secret", "users", "bob"] = nil
        exchange()
        #expect(first.privatePaths == ["/secret"] && second.privatePaths == ["/secret"])
    }

    @Test("a home that is about to serve a release doesn't open the paths that it needs")
    mutating func opensDuringImport() {
        var third = SyncedHome(3)
        first.protect("/secret")
        first.publish(1)
        exchange()
        third.take(from: first)
        first.publish(2)
        third.open("/secret")
        second.delaysActivation = true
        second.take(from: first)
        second.restart()
        second.take(from: third)
        #expect(second.privatePaths == ["/secret"])
    }

    @Test("a joining home takes the inviter's state, however much it has changed before")
    mutating func joining() {
        first.publish(1)
        first["site", "listings"] = "true"
        first.protect("/family", user: "ann")
        for number in 2...6 { second.publish(number) }
        for value in ["a", "b", "c"] { second["site", "listings"] = value }
        second["site", "fallback"] = "own"
        second.protect("/family", user: "bob")
        second.protect("/own", user: "bob")
        second.addToken("old")
        second.hasJoined = true
        let before = first.settings
        exchange()
        #expect(first.settings == before && first.listed() == [release(1)] && first.tokens.isEmpty)
        #expect(second.served == first.served && second.listed().contains(release(6)) && second.tokens.isEmpty)
        #expect(second.settings.filter { $0.key.parts[1] != "/own" } == before)
        #expect(second.replica.unsharedPrivatePaths == ["/own"])
        #expect(second.store.shared.history.contains { $0.differences.contains { $0.before == "own" } })

        second.publish(7)
        exchange()
        #expect(first.served[.mainSite] == release(7) && first["protect", "/own", "users", "bob"] == "1")
    }

    @Test("a joining home adds the sites that the others lack, with their private pages")
    mutating func joiningWithSite() throws {
        let blog = try #require(blog)
        first.publish(1)
        second.publish(2, at: blog)
        second["sites", "blog.example.org"] = "{}"
        second.protect("/drafts")
        second.hasJoined = true
        exchange()
        #expect(first.served == [.mainSite: release(1), .hostedSite(blog): release(2)])
        #expect(first.privatePaths == ["/drafts"] && first.settings == second.settings)
    }

    @Test("a joining home adds neither the setting nor the program of its own tunnel")
    mutating func joiningWithTunnel() throws {
        let program = try #require(AppSite.host(ofTunnel: "cloudflare"))
        first.publish(1)
        second.publish(2, at: program)
        second["tunnel", "cloudflare"] = "{}"
        second.hasJoined = true
        exchange()
        #expect(first.served == [.mainSite: release(1)])
        #expect(first["tunnel", "cloudflare"] == nil && second["tunnel", "cloudflare"] == nil)
    }

    @Test("a follower sends nothing, and its local changes are undone")
    mutating func follower() {
        second.isFollower = true
        first.publish(1)
        first["site", "listings"] = "true"
        exchange()
        second.publish(2)
        second["site", "listings"] = "false"
        second["site", "fallback"] = "own"
        #expect(second.sentEntries == nil)
        exchange()
        #expect(second.served == [.mainSite: release(1)] && second.settings == first.settings)
    }

    @Test("the rollback of a program that doesn't start stays in its home", arguments: [false, true])
    mutating func rejectedProgram(isFirst: Bool) throws {
        let (app, bad) = (try #require(AppSite.host(of: "shop")), release(2))
        if !isFirst { first.publish(1, at: app) }
        exchange()
        first.publish(2, at: app)
        exchange()
        second.change { site in
            let actions = SiteRegisters.reject(bad, of: app, isRemoval: isFirst, in: &site, at: .zero)
            return actions
                + (isFirst
                    ? site.removeSite(of: app, at: .zero) ?? []
                    : site.rollBack(from: bad, to: SyncedHome.releaseID(1), of: app, at: .zero))
        }
        exchange()
        #expect(first.served[.hostedSite(app)] == bad)
        #expect(second.served[.hostedSite(app)] == (isFirst ? nil : release(1)))
        #expect(SiteRegisters(second.site).rejectedPrograms == [app])
        first.publish(3, at: app)
        exchange()
        #expect(second.served == first.served && SiteRegisters(second.site).rejectedPrograms.isEmpty)
    }

    @Test("a release that a stopped worker hadn't activated is taken again, and the old one isn't sent back")
    mutating func interruptedImport() {
        first.publish(1)
        exchange()
        first.publish(2)
        second.delaysActivation = true
        second.take(from: first)
        second.restart()
        second.delaysActivation = false
        #expect(second.served[.mainSite] == release(1))
        exchange()
        #expect(first.served[.mainSite] == release(2) && second.served == first.served)
    }

    @Test("a state carries the releases of the sender's other links")
    func linkedReleases() throws {
        var state = SyncState(entries: nil, release: "7")
        state.linkedReleases = [HomeID(3): "5", HomeID(4): ""]
        #expect(try SyncState.decode(state.encoded) == state)
    }

    @Test("a home that has joined is joining until its first sync, and the first home never is")
    mutating func joiningEnds() {
        let own = Home(publicKey: [2], name: "parents", position: 1)
        second = SyncedHome(own.id.value, hasJoined: true)
        #expect(SettingRegisters(second.store).isJoining(own))
        #expect(!SettingRegisters(first.store).isJoining(Home(publicKey: [1], name: "home")))
        exchange()
        #expect(!SettingRegisters(second.store).isJoining(own))
    }

    @Test("a received value names the home that wrote it, until it is changed here")
    mutating func author() {
        let key = SettingKey(["dns", "secret"])
        first["dns", "secret"] = "token"
        exchange()
        second.replaceClusterKey()
        #expect(SettingRegisters(second.store).author(of: key) == first.id)
        #expect(SettingRegisters(first.store).author(of: key) == nil)
        for value in [nil, "token"] {
            second["dns", "secret"] = value
            #expect(SettingRegisters(second.store).author(of: key) == nil)
        }
    }

    @Test("receipts aren't in the history")
    mutating func history() {
        first["site", "listings"] = "true"
        exchange()
        #expect(second.store.shared.history.flatMap(\.differences).map(\.key) == [SettingKey(["site", "listings"])])
    }

    @Test("receipts in their first format still open")
    func storedFormat() throws {
        let stamp: [UInt8] =
            [0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 9, 1] + [0, 0, 0, 0, 0, 0, 0, 9] + [0, 0, 0, 0, 0, 0, 0, 3]
        let receipt = stamp + [UInt8](repeating: 0, count: 15) + [4, 0]
        var reader = ByteReader([2, 7] + receipt + [0])
        let record = try ReceiptRecord(from: &reader)
        #expect(record.key == .token(7) && record.receipt.revision == 4 && record.receipt.stamp.home == HomeID(9))
        var home = SyncedHome(1)
        home["files", "received", "site", "listings"] = "\"" + receipt.map(\.hexadecimal).joined() + "\""
        #expect(home.replica.sharedEntries?[.setting(SettingKey(["site", "listings"]))]?.stamp == record.receipt.stamp)
    }
}
