internal import Glibc
internal import LinuxPlatform
public import Wire

/// Resolves host names with the system's resolver, without blocking the caller's thread.
public enum HostResolver {
    /// The addresses of `host`, which may itself be an address, in the system's order; empty if it has none.
    public static func addresses(of host: String) async -> [IPAddress] {
        if let address = IPAddress(host) { return [address] }
        // `getaddrinfo` can't be cancelled. Reading from a stream can, so a cancelled caller doesn't wait for it.
        let (results, continuation) = AsyncStream.makeStream(of: [IPAddress].self)
        let thread = try? NamedThread<Void>(name: "bramble-resolve") { continuation.yield(resolve(host)) }
        guard thread != nil else { return [] }
        for await addresses in results { return addresses }
        return []
    }

    private static func resolve(_ host: String) -> [IPAddress] {
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        var list: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host, nil, &hints, &list) == 0, let list else { return [] }
        defer { freeaddrinfo(list) }
        return sequence(first: list) { $0.pointee.ai_next }.compactMap { entry -> IPAddress? in
            let bytes = UnsafeRawBufferPointer(start: entry.pointee.ai_addr, count: Int(entry.pointee.ai_addrlen))
            // The offsets of `sin_addr` and `sin6_addr`.
            let range = entry.pointee.ai_family == AF_INET ? 4..<8 : 8..<24
            return bytes.count >= range.upperBound ? IPAddress(bytes: Array(bytes[range])) : nil
        }
    }
}
