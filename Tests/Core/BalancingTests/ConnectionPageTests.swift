import Balancing
import Testing
import Wire

@Suite("The list of long-lived connections")
struct ConnectionPageTests {
    private func connections(_ numbers: Range<Int>, ipv4: Bool = true) -> [ClientConnection] {
        numbers.map {
            ClientConnection(
                server: SocketAddress(ip: ipv4 ? .v4(250) : .v6(1, 250), port: 443),
                client: SocketAddress(ip: ipv4 ? .v4(7) : .v6(2, 7), port: UInt16(20000 + 2 * $0)))
        }
    }

    @Test("a full list fits into datagrams, and keeps the connections that come first", arguments: [true, false])
    func limit(_ ipv4: Bool) throws {
        let all = connections(0..<5000, ipv4: ipv4)
        let pages = ConnectionPage.pages(of: all)
        #expect(pages.count == ConnectionPage.count)
        #expect(pages.allSatisfy { $0.encoded.count < SealedLink.maxPayloadSize })
        let kept = try pages.flatMap { try ConnectionPage(encoded: $0.encoded).connections() }
        #expect(kept.count >= (ipv4 ? 2700 : 900))
        #expect(Set(kept) == Set(all.prefix(kept.count)))
    }

    @Test("one more connection changes one page")
    func change() {
        let (before, after) = (
            ConnectionPage.pages(of: connections(0..<99)), ConnectionPage.pages(of: connections(0..<100))
        )
        #expect(zip(before, after).count { $0 != $1 } == 1)
    }

    @Test("only what two scans in a row find is listed, oldest first")
    func tracker() {
        let all = connections(0..<3)
        var tracker = ConnectionTracker()
        #expect(tracker.update(open: [all[2], all[0]]) == [])
        #expect(tracker.update(open: [all[2], all[1]]) == [all[2]])
        #expect(tracker.update(open: Set(all)) == [all[2], all[1]])
        #expect(tracker.update(open: []) == [] && tracker.isEmpty)
    }

    @Test("an announcement of an earlier version names no failed peer")
    func earlierAnnouncement() throws {
        var announcement = ShareAnnouncement(isSharing: true, weight: 1, address: .init(ipv4: .v4(1 << 24), ipv6: nil))
        #expect(try ShareAnnouncement.decode(announcement.encoded.dropLast(2)) == announcement)
        (announcement.lostPeers, announcement.hungPeers, announcement.acknowledgesAdvertisements) = ([1], [2, 3], true)
        #expect(try ShareAnnouncement.decode(announcement.encoded[...]) == announcement)
    }
}
