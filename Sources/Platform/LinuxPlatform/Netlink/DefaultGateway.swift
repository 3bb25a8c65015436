public import Wire

/// The gateways of this machine's default routes.
public enum DefaultGateway {
    /// Reads the IPv4 default gateways from /proc/net/route, which lists them as hexadecimal in host byte order.
    public static func all(in path: String = "/proc/thread-self/net/route") -> [IPAddress] {
        guard let text = try? PseudoFile.read(path) else { return [] }
        return text.split(separator: "\n").dropFirst().compactMap { line in
            let fields = line.split(whereSeparator: { $0 == "\t" || $0 == " " })
            guard fields.count > 2, fields[1] == "00000000", let gateway = UInt32(fields[2], radix: 16), gateway != 0
            else { return nil }
            return .v4(UInt32(bigEndian: gateway))
        }
    }
}
