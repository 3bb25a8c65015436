import Testing

@testable import WebServer

@Suite("The keys of TLS session tickets")
struct SessionTicketKeysTests {
    private let start = ContinuousClock.now
    private let session: [UInt8] = [1, 2, 3]

    @Test("a ticket opens on a node that was told the key, unless it was changed")
    func shared() throws {
        let (first, second) = (SessionTicketKeys(), SessionTicketKeys())
        #expect(first.ownKey() == nil)
        let ticket = try #require(first.seal(session))
        #expect(ticket.count == session.count + SessionTicketKeys.overhead)
        #expect(first.open(ticket) == session && second.open(ticket) == nil)
        second.add(try #require(first.ownKey()))
        #expect(second.open(ticket) == session)
        for index in ticket.indices {
            var changed = ticket
            changed[index] ^= 1
            #expect(second.open(changed) == nil && second.open(Array(ticket.prefix(index))) == nil)
        }
    }

    @Test("a key seals for six hours, and opens for a day")
    func rotation() throws {
        let keys = SessionTicketKeys()
        let ticket = try #require(keys.seal(session, at: start))
        let key = try #require(keys.ownKey(at: start + .seconds(6 * 3600 - 1)))
        #expect(keys.ownKey(at: start + .seconds(6 * 3600)) == nil)
        _ = keys.seal(session, at: start + .seconds(6 * 3600))
        #expect(try #require(keys.ownKey(at: start + .seconds(6 * 3600))) != key)
        #expect(keys.open(ticket, at: start + .seconds(24 * 3600 - 1)) == session)
        #expect(keys.open(ticket, at: start + .seconds(24 * 3600)) == nil)
    }
}
