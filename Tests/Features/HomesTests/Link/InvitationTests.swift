import HomeRecords
import Homes
import Testing
import Wire

@Suite("Invitations and addresses")
struct InvitationTests {
    /// A code as the first version printed it.
    private let text = """
        bramble-home-040ga289144gj289144gj289144ghn3f5k9w65rvrx4v4th2740rkkvnfgqjrz0dpk97wdh54drsaz800hm6yvb\
        50sk74tb5dsj02438dxppabk5f1gptw3ccmq6ywk73n3j7ar
        """

    @Test("a code survives line breaks, quoting in a mail, capitals and look-alike letters")
    func pasting() throws {
        let code = try InvitationCode(text)
        #expect(code.text == text && code.name == "friend" && code.addresses.map(\.description) == ["home.example.org"])
        let wrapped = text.enumerated().map { $0.offset % 9 == 8 ? "\($0.element)\r\n> " : "\($0.element)" }.joined()
        #expect(try InvitationCode(" `\(wrapped.uppercased())`.\n") == code)
        #expect(try InvitationCode("\u{FEFF}" + text.replacing("-", with: "-\u{2060}")) == code)
        #expect(try InvitationCode(text.replacing("0", with: "O").replacing("1", with: "l")) == code)
    }

    @Test("every wrong, missing or extra character is noticed")
    func garbling() {
        for offset in "bramble-home-".count..<text.count {
            var (changed, shorter, longer) = (Array(text), Array(text), Array(text))
            changed[offset] = changed[offset] == "2" ? "3" : "2"
            shorter.remove(at: offset)
            longer.insert("0", at: offset + 1)
            for garbled in [changed, shorter, longer] {
                #expect(throws: HomeProblem.garbledCode) { try InvitationCode(String(garbled)) }
            }
        }
        #expect(throws: HomeProblem.notACode) { try InvitationCode("hello") }
    }

    @Test(
        "an invitation expires by the uptime or by the date, and isn't trusted if neither is known",
        arguments: [
            (true, 0, 59, 0, nil), (true, 0, 60, 0, .expired), (true, 0, 1, 9999, nil), (true, 1000, 1, 1060, .expired),
            (false, 1000, 1, 1059, nil), (false, 1000, 1, 1060, .expired), (false, 1000, 1, 0, .ageUnknown),
            (false, 0, 1, 1000, .ageUnknown), (false, 1000, 60, 500, .expired),
        ] as [(Bool, UInt64, Int, UInt64, JoinRefusal?)])
    func expiry(wasNew: Bool, createdAt: UInt64, uptime: Int, time: UInt64, expected: JoinRefusal?) {
        let invitation = Invitation(
            secret: InvitationSecret([1]), name: "parents", role: .full, createdAt: createdAt, lifetime: 60)
        var ages = InvitationAges()
        let now = Instant.zero.advanced(by: .seconds(uptime))
        ages.update([invitation], areNew: wasNew, at: .zero)
        ages.update([invitation], areNew: true, at: now)
        #expect(ages.refusal(of: invitation, at: now, time: time) == expected)
    }

    @Test(
        "addresses are read in their usual forms",
        arguments: [
            ("Home.Example.org", "home.example.org"), ("https://a.example:443/", "a.example"),
            ("203.0.113.7:8443", "203.0.113.7:8443"), ("2001:db8::7", "[2001:db8::7]"),
            ("[2001:db8::7]", "[2001:db8::7]"),
            ("http://[2001:db8::7]:81", "http://[2001:db8::7]:81"), ("http://a.example:80", "http://a.example"),
            ("", nil), ("a.example/path", nil), ("a.example:0", nil), ("a.example:+1", nil), ("a.example:", nil),
            ("a\r\nb", nil), ("ftp://a.example", nil), ("fe80::1", nil),
        ] as [(String, String?)])
    func addresses(text: String, expected: String?) { #expect(HomeAddress(text)?.description == expected) }
}
