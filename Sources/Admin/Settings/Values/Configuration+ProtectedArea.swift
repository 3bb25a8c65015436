internal import Wire

extension Configuration {
    /// Reads each `[[protect]]`.
    mutating func readProtectedAreas(_ reader: inout SettingReader) {
        var areas: [ProtectedArea] = []
        var spellings: Set<[Substring]> = []
        reader.forEachArrayTable("protect", keys: SectionField.protectedArea.map(\.field.key)) { reader, section in
            let area = reader.read(SectionField.protectedArea, in: section, defaults: ProtectedArea())
            // Paths that differ in blanks were valid in earlier versions.
            let spelling = reader.read(section, "path") { $0.text ?? "" } ?? ""
            if !area.path.isEmpty, !spellings.insert(spelling.lowercased().split(separator: "/")).inserted {
                let problem = SettingProblem("is there twice", advice: "Put all users into one [[protect]].")
                reader.report("\(section).path", .string(area.path), problem)
            }
            areas.append(area)
        }
        protect = areas
    }
}

extension Configuration {
    /// An order-independent hash of the protected paths and their users, for comparison between nodes; nil if there are
    /// none.
    public var privatePagesFingerprint: UInt32? {
        guard !protect.isEmpty else { return nil }
        let areas = protect.map { area in
            area.path + " "
                + area.users.sorted { $0.key < $1.key }.map { "\($0.key):\($0.value)" }.joined(separator: " ")
        }
        // FNV-1a. 0 is reserved for "none".
        let text = areas.sorted().joined(separator: "\n").utf8
        return max(1, FNV1a.hash32(text))
    }
}

extension Configuration.ProtectedArea {
    /// The path and its users for listings, without the hashes.
    var summary: String { "\(path) for \(users.keys.sorted().joined(separator: ", "))" }

    /// Parses a path without percent-encoding and removes stray blanks and any trailing slash, except for the root.
    static func parsePath(_ node: TOMLNode) throws(SettingProblem) -> String {
        let path = try SettingParser.string(node).trimmed
        guard path.hasPrefix("/") else { throw SettingProblem("must start with /, such as \"/private\"") }
        guard !path.contains("*") else {
            throw SettingProblem("can't have a *", advice: "Leave it out: everything below the path is private, too.")
        }
        guard !path.contains("?"), !path.contains("#"), !path.contains("%") else {
            throw SettingProblem(
                "must be a plain path, without %, ? or #", advice: "Write spaces and accents as they are: \"/my page\"."
            )
        }
        let parts = path.unicodeScalars.split(separator: "/").map { String($0).trimmed }.filter { !$0.isEmpty }
        guard parts.joined().utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }), !parts.contains("."), !parts.contains("..")
        else {
            throw SettingProblem("must be a path in your site, such as \"/private\"")
        }
        guard parts.first != ".bramble" else {
            throw SettingProblem(
                "can't be below /.bramble, which belongs to the node",
                advice: "Use show_status_to under [http] for these pages.")
        }
        return "/" + parts.joined(separator: "/")
    }

    /// Parses user names and their password hashes. Error messages never include a hash.
    static func parseUsers(_ node: TOMLNode) throws(SettingProblem) -> [String: String] {
        guard case .table(let users) = node else {
            throw SettingProblem(
                "must be names with hashes of their passwords, such as { ann = \"$2b$10$…\" }; this is \(node.typeDescription)",
                advice: hashAdvice)
        }
        guard !users.isEmpty else {
            throw SettingProblem("is empty, so nobody could see these pages", advice: hashAdvice)
        }
        var hashes: [String: String] = [:]
        for (name, node) in users.sorted(by: { $0.key < $1.key }) {
            guard !name.isEmpty, !name.contains(":"), name.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else {
                throw SettingProblem(
                    "has a name that no browser can send, \(TOMLNode.quoted(name)): it can't "
                        + (name.isEmpty ? "be empty" : name.contains(":") ? "have a colon" : "have control characters"))
            }
            guard case .string(let hash) = node else {
                throw SettingProblem(
                    "has no text in quotes for \(TOMLNode.quoted(name)), but \(node.typeDescription)",
                    advice: hashAdvice)
            }
            guard node != SecretMask.node else { throw SecretMask.problem(for: TOMLNode.quoted(name)) }
            if let problem = validationError(forHash: hash) {
                throw SettingProblem(
                    "has no hash of a password for \(TOMLNode.quoted(name)): \(problem)", advice: hashAdvice)
            }
            hashes[name] = hash
        }
        return hashes
    }

    private static let hashAdvice = "`bramble password` makes the hash."

    /// The accepted bcrypt costs. A higher cost would take a Pi seconds per client.
    private static let allowedCosts = 4...14

    /// Returns why `hash` isn't an acceptable bcrypt hash (`$2b$10$` plus 53 characters); nil if it is one.
    private static func validationError(forHash hash: String) -> String? {
        let parts = hash.split(separator: "$", omittingEmptySubsequences: false)
        guard parts.count == 4, parts[0].isEmpty, ["2a", "2b", "2y"].contains(parts[1]), parts[2].utf8.count == 2,
            let cost = Int(parts[2])
        else { return "it must begin like $2b$10$" }
        let saltAndHash = parts[3].utf8
        let hasValidCharacters = saltAndHash.allSatisfy { byte in
            switch byte {
            case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
                UInt8(ascii: "."), UInt8(ascii: "/"), UInt8(ascii: "0")...UInt8(ascii: "9"):
                true
            default: false
            }
        }
        guard hasValidCharacters, saltAndHash.count == 53 else {
            return "it is too short or too long"
        }
        guard allowedCosts.contains(cost) else {
            return "its cost is \(cost), and must be from \(allowedCosts.lowerBound) to \(allowedCosts.upperBound)"
        }
        return nil
    }
}
