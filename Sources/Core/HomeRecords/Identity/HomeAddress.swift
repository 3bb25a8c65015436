public import Wire

/// Where other homes can reach a home's web server.
public struct HomeAddress: Hashable, Sendable, CustomStringConvertible {
    /// A host name in lower case, or an IP address without brackets.
    public let host: String
    /// The TCP port.
    public let port: UInt16
    /// Whether the port speaks HTTPS. The link's own encryption is the same in both cases.
    public let usesTLS: Bool

    /// Parses `HOST`, `HOST:PORT` or `[IPV6]:PORT`, optionally as an `https://` or `http://` URL without a path.
    public init?(_ text: String) {
        var rest = text.lowercased()[...]
        usesTLS = !rest.hasPrefix("http://")
        if !usesTLS || rest.hasPrefix("https://") { rest = rest.dropFirst(usesTLS ? 8 : 7) }
        if rest.hasSuffix("/") { rest = rest.dropLast() }
        let defaultPort: UInt16 = usesTLS ? 443 : 80
        let literal = String(rest) + (rest.hasSuffix("]") ? ":\(defaultPort)" : "")
        if let address = SocketAddress(literal, defaultPort: defaultPort) {
            guard !address.ip.isLinkLocal else { return nil }
            (host, port) = ("\(address.ip)", address.port)
        } else {
            let parts = rest.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            guard let name = parts.first.flatMap({ HostName($0) }),
                parts.dropFirst().allSatisfy({ $0.utf8.allSatisfy { (48...57).contains($0) } }),
                let number = parts.count == 2 ? UInt16(parts[1]) : defaultPort
            else { return nil }
            (host, port) = (name.description, number)
        }
        guard port != 0, description.utf8.count <= 255 else { return nil }
    }

    /// Creates the address of a port at an IP address.
    public init(ip: IPAddress, port: UInt16 = 443, usesTLS: Bool = true) {
        (host, self.port, self.usesTLS) = ("\(ip)", port, usesTLS)
    }

    /// The IP address; nil if the host is a name.
    public var ip: IPAddress? { IPAddress(host) }

    /// The value of a `Host` header.
    public var authority: String {
        (host.contains(":") ? "[\(host)]" : host) + (port == (usesTLS ? 443 : 80) ? "" : ":\(port)")
    }

    /// The shortest text that parses to this address.
    public var description: String { (usesTLS ? "" : "http://") + authority }
}

extension ByteWriter {
    package mutating func writeAddresses(_ addresses: [HomeAddress]) {
        writeInteger(UInt8(min(addresses.count, Home.maxAddressCount)))
        for address in addresses.prefix(Home.maxAddressCount) { writeString(address.description) }
    }

    /// Writes a value with a length prefix, so that later versions can append fields.
    mutating func writeSection(_ write: (inout ByteWriter) -> Void) {
        var section = ByteWriter()
        write(&section)
        writeInteger(UInt16(clamping: section.bytes.count))
        writeBytes(section.bytes)
    }
}

extension ByteReader {
    package mutating func readAddresses() throws(DecodeError) -> [HomeAddress] {
        let count = try readInteger(UInt8.self)
        guard count <= Home.maxAddressCount else { throw .badValue }
        var addresses: [HomeAddress] = []
        for _ in 0..<count {
            guard let address = HomeAddress(try readString()) else { throw .badValue }
            addresses.append(address)
        }
        return addresses
    }

    package mutating func readHomeName() throws(DecodeError) -> String {
        let name = try readString()
        guard Home.isValidName(name) else { throw .badValue }
        return name
    }

    package mutating func readPublicKey() throws(DecodeError) -> [UInt8] { Array(try readBytes(HomeIdentity.keySize)) }

    mutating func readSection() throws(DecodeError) -> ByteReader {
        let count = try readInteger(UInt16.self)
        return ByteReader(try readBytes(Int(count)))
    }
}
