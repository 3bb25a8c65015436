package import Wire

/// Parsers for the value types of settings. Each converts a `TOMLNode` or throws a problem that names the allowed
/// values.
package enum SettingParser {
    package static func hostName(_ node: TOMLNode) throws(SettingProblem) -> HostName {
        guard let host = HostName(try string(node)) else {
            throw SettingProblem("must be the name of a host, such as \"book.example.org\"")
        }
        return host
    }

    package static func string(_ node: TOMLNode) throws(SettingProblem) -> String {
        guard case .string(let text) = node else {
            let advice = node.displayText.map { "Write it in quotes: \(TOMLNode.quoted($0))." }
            throw SettingProblem("must be text in quotes; this is \(node.typeDescription)", advice: advice)
        }
        return text
    }

    package static func boolean(_ node: TOMLNode) throws(SettingProblem) -> Bool {
        guard case .boolean(let flag) = node else {
            throw SettingProblem("must be true or false, without quotes; this is \(node.typeDescription)")
        }
        return flag
    }

    package static func integer<Value: FixedWidthInteger>(
        _ node: TOMLNode, in range: ClosedRange<Value>
    ) throws(SettingProblem) -> Value {
        let requirement = "must be a whole number from \(range.lowerBound) to \(range.upperBound)"
        guard case .integer(let number) = node else {
            throw SettingProblem("\(requirement); this is \(node.typeDescription)")
        }
        guard let value = Value(exactly: number), range.contains(value) else { throw SettingProblem(requirement) }
        return value
    }

    package static func enumCase<Value: RawRepresentable & CaseIterable>(
        _ node: TOMLNode, _ enumType: Value.Type
    ) throws(SettingProblem) -> Value where Value.RawValue == String {
        let names = Value.allCases.map(\.rawValue)
        let requirement = "must be one of " + names.map { "\"\($0)\"" }.joined(separator: ", ")
        guard case .string(let text) = node else {
            throw SettingProblem("\(requirement); this is \(node.typeDescription)")
        }
        if let value = Value(rawValue: text) { return value }
        throw SettingProblem(
            requirement, advice: SpellingSuggester.closestMatch(text, among: names).map { "Did you mean \"\($0)\"?" })
    }

    /// Parses a VRRP advertisement interval into centiseconds (RFC 9568 §5.2.7).
    package static func advertisementInterval(_ node: TOMLNode) throws(SettingProblem) -> UInt16 {
        let requirement = "must be 10 ms to 40.95 s in steps of 10 ms, such as \"20ms\" or \"1s\""
        guard case .string(let text) = node else {
            let advice =
                if case .integer(let number) = node { "Add the unit: \"\(number)ms\"." as String? } else {
                    nil as String?
                }
            throw SettingProblem("\(requirement); this is \(node.typeDescription)", advice: advice)
        }
        guard let nanoseconds = DurationFormat.parse(text)?.wholeNanoseconds else {
            throw SettingProblem("\(requirement); this isn't a number with a unit (ms, s or min)")
        }
        guard nanoseconds % 10_000_000 == 0, let value = UInt16(exactly: nanoseconds / 10_000_000),
            (1...4095).contains(value)
        else { throw SettingProblem(requirement) }
        return value
    }

    /// Parses a duration within `range`.
    package static func duration(_ node: TOMLNode, in range: ClosedRange<Duration>) throws(SettingProblem) -> Duration {
        let bounds = [range.lowerBound, range.upperBound].map(DurationFormat.format)
        let requirement = "must be a time from \(bounds[0]) to \(bounds[1]), such as \"500ms\" or \"30s\""
        guard case .string(let text) = node else {
            throw SettingProblem("\(requirement); this is \(node.typeDescription)")
        }
        guard let duration = DurationFormat.parse(text) else {
            throw SettingProblem("\(requirement); this isn't a number with a unit (ms, s or min)")
        }
        guard range.contains(duration) else { throw SettingProblem(requirement) }
        return duration
    }

    /// Parses a program path and its arguments from a list of strings; an empty list means none.
    package static func command(_ node: TOMLNode) throws(SettingProblem) -> [String] {
        let requirement =
            "must be a list with a program's path and its arguments, such as [\"/usr/local/bin/notify\", \"up\"]"
        guard case .array(let elements) = node else {
            throw SettingProblem(
                "\(requirement); this is \(node.typeDescription)",
                advice: "Put each word in its own quotes: no shell splits them.")
        }
        var arguments: [String] = []
        for element in elements {
            arguments.append(arguments.isEmpty ? try absolutePath(element) : try string(element))
        }
        guard arguments.allSatisfy({ !$0.utf8.contains(0) }) else {
            throw SettingProblem("\(requirement), without a zero byte")
        }
        return arguments
    }

    /// Parses a cluster key. Error messages never include the key.
    package static func clusterKey(_ node: TOMLNode) throws(SettingProblem) -> ClusterKey {
        guard case .string(let text) = node else {
            throw SettingProblem(
                "must be a key in quotes; this is \(node.typeDescription)", advice: "`bramble key new` makes one.")
        }
        if text.allSatisfy(\.isWhitespace) { throw SettingProblem("is empty", advice: "`bramble key new` makes one.") }
        do {
            return try ClusterKey(text)
        } catch {
            throw SettingProblem("\(error)")
        }
    }

    /// Parses an absolute path.
    package static func absolutePath(_ node: TOMLNode) throws(SettingProblem) -> String {
        let path = try string(node)
        guard path.hasPrefix("/") else { throw SettingProblem("must be a full path that starts with /") }
        guard path.utf8.count < 4096, !path.utf8.contains(0) else {
            throw SettingProblem("must be a path with at most 4095 bytes and no zero byte")
        }
        return path
    }

    /// Parses the destination of the access log: "off", "journal" or an absolute path.
    package static func logDestination(_ node: TOMLNode) throws(SettingProblem) -> String {
        if case .string(let destination) = node {
            if ["off", "journal"].contains(destination) { return destination }
            if destination.hasPrefix("/") { return try absolutePath(node) }
        }
        throw SettingProblem("must be \"off\", \"journal\", or the full path of a file")
    }

    /// Parses the path of a page in the site and removes any leading slash; empty means none.
    package static func sitePath(_ node: TOMLNode) throws(SettingProblem) -> String {
        let path = try string(node)
        let parts = path.split(separator: "/")
        guard !parts.contains(".."), !path.hasSuffix("/"), path.utf8.allSatisfy({ $0 >= 0x20 && $0 != 0x7F }) else {
            throw SettingProblem("must be the path of a page in your site, such as \"index.html\"")
        }
        return parts.joined(separator: "/")
    }

    /// Parses a Unix socket path, which must fit in the kernel's 108 bytes including the NUL terminator.
    package static func socketPath(_ node: TOMLNode) throws(SettingProblem) -> String {
        let path = try absolutePath(node)
        guard path.utf8.count <= 107 else {
            throw SettingProblem(
                "must be at most 107 bytes long, the kernel's limit for sockets; this has \(path.utf8.count)")
        }
        return path
    }

    /// Parses a node name, which must be safe to use in HTTP headers and gossip.
    package static func nodeName(_ node: TOMLNode) throws(SettingProblem) -> String {
        let name = try string(node)
        guard NodeName.isValid(name) else {
            throw SettingProblem(
                "must be 1 to 63 letters, digits, hyphens, dots or underscores, and start with a letter or digit")
        }
        return name
    }

    /// Parses and lowercases the first label of a `.local` name; nil for none. Users type this name, so it must be a
    /// host name label (RFC 1123 §2.1), which is stricter than RFC 6763.
    package static func mdnsLabel(_ node: TOMLNode) throws(SettingProblem) -> String? {
        let requirement = "must be \"off\", or 1 to 63 letters, digits and hyphens, with no hyphen at either end"
        guard case .string(let text) = node else {
            throw SettingProblem("\(requirement), in quotes; this is \(node.typeDescription)")
        }
        let name = text.lowercased()
        if name.isEmpty || name == "off" { return nil }
        let isValid = name.utf8.allSatisfy { (97...122).contains($0) || (48...57).contains($0) || $0 == 45 }
        guard isValid, name.utf8.count <= 63, name.first != "-", name.last != "-" else {
            throw SettingProblem(requirement)
        }
        return name
    }

    package static func interfaceName(_ node: TOMLNode) throws(SettingProblem) -> String {
        let name = try string(node)
        guard (1...15).contains(name.utf8.count), name.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && $0 != 0x2F }) else {
            throw SettingProblem(
                "must be the name of a network interface, such as \"eth0\": 1 to 15 characters, no spaces or slashes")
        }
        return name
    }
}

/// Validates and derives the display names of nodes.
package enum NodeName {
    package static func isValid(_ name: String) -> Bool {
        guard (1...63).contains(name.utf8.count), let first = name.utf8.first else { return false }
        return isAlphanumeric(first) && name.utf8.allSatisfy { isAlphanumeric($0) || "-._".utf8.contains($0) }
    }

    /// Derives a node name from a host name by dropping the characters that aren't allowed.
    package static func from(hostName: String) -> String {
        let validBytes = hostName.utf8.filter { isAlphanumeric($0) || "-._".utf8.contains($0) }.drop {
            !isAlphanumeric($0)
        }
        return validBytes.isEmpty ? "node" : String(decoding: validBytes.prefix(63), as: UTF8.self)
    }

    private static func isAlphanumeric(_ byte: UInt8) -> Bool {
        let character = Character(UnicodeScalar(byte))
        return byte < 0x80 && (character.isLetter || character.isNumber)
    }
}
