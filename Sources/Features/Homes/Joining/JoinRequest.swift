internal import HomeRecords
internal import Homes

/// An invitation code as a person has pasted it, checked before the daemon gets it.
struct JoinRequest: Sendable {
    /// The maximum length of the pasted text, in bytes.
    static let maxLength = InvitationCode.maxLength

    private let code: InvitationCode

    /// Parses a code. The error says in full sentences what is wrong with it.
    init(_ text: String) throws { code = try InvitationCode(text) }

    /// Whether the inviting home dials this one.
    var waitsForInviter: Bool { code.addresses.isEmpty }

    /// What joining does, for the question before it.
    var consequences: String {
        let place = waitsForInviter ? "" : " at \(code.addresses.map(\.description).joined(separator: ", "))"
        let rights =
            code.role == .full
            ? "Sites and apps that only this home has go to all homes. From then on, a change in one home applies to all."
            : "From then on, it only follows: nothing can be published here."
        return "This home joins \"\(code.inviterName)\"\(place), and is then called \"\(code.name)\". The sites, apps, "
            + "publishing tokens, passwords and site settings of \"\(code.inviterName)\" replace those of this home. "
            + "Its network settings, cluster key and SSH keys stay. \(rights)"
    }

    /// Returns the request for the daemon.
    func request(addresses: [String]) -> HomeRequest {
        var request = HomeRequest(.join, addresses: addresses)
        request.code = code.text
        return request
    }
}
