internal import FoundationEssentials
public import Wire

/// Why a DNS query got no usable answer.
public struct DNSQueryError: Error, Hashable, Sendable, CustomStringConvertible {
    /// What happened, as a clause without a final period.
    public let description: String

    init(_ description: String) { self.description = description }
}

/// A zone and its authoritative servers.
public struct DNSZone: Hashable, Sendable {
    /// The zone's name.
    public let name: String
    /// The addresses of each server, IPv4 first. This node may have no route to some of them.
    public let servers: [[SocketAddress]]
}

/// Asks name servers directly, over UDP with fallback to TCP. It has no cache.
public struct DNSClient: Sendable {
    private static let maxServersPerZone = 8

    private let resolvers: [SocketAddress]?
    private let timeout: Duration

    /// Creates a client.
    /// - Parameters:
    ///   - resolvers: The recursive resolvers; nil for those that `/etc/resolv.conf` names at the time of a query.
    ///   - timeout: The time limit for each server.
    public init(resolvers: [SocketAddress]? = nil, timeout: Duration = .seconds(3)) {
        self.resolvers = resolvers
        self.timeout = timeout
    }

    /// Asks the resolvers, which may answer from their caches. A name that doesn't exist is an answer too.
    public func resolve(_ name: String, kind: DNSRecord.Kind) async throws(DNSQueryError) -> DNSMessage {
        try await query(name, kind: kind, servers: resolvers ?? Self.systemResolvers, isRecursive: true)
    }

    /// The resolvers that `/etc/resolv.conf` names now.
    public static var systemResolvers: [SocketAddress] {
        resolvers(in: (try? String(contentsOfFile: "/etc/resolv.conf", encoding: .utf8)) ?? "")
    }

    /// The addresses in the A and AAAA records of `name`, according to the resolvers.
    public func addresses(of name: String) async throws(DNSQueryError) -> [IPAddress] {
        var addresses: [IPAddress] = []
        for kind in [DNSRecord.Kind.a, .aaaa] {
            let response: DNSMessage
            do { response = try await resolve(name, kind: kind) } catch {
                // Some routers drop AAAA queries.
                if addresses.isEmpty { throw error }
                break
            }
            for record in response.records(named: name, kind: kind) {
                if case .address(let address) = record.content { addresses.append(address) }
            }
        }
        return addresses
    }

    /// Asks `servers` in turn, and returns the first answer. Without recursion, only an authoritative one counts.
    public func query(
        _ name: String, kind: DNSRecord.Kind, servers: [SocketAddress], isRecursive: Bool = false
    ) async throws(DNSQueryError) -> DNSMessage {
        var failure = DNSQueryError("there is no name server to ask")
        for server in servers where !Task.isCancelled {
            let request = DNSMessage(
                flags: isRecursive ? DNSMessage.Flag.recursionDesired : 0,
                questions: [.init(name: DNSName.normalized(name), kind: kind)])
            do {
                let response = try await DNSTransport.exchange(request, with: server, timeout: timeout).message
                if response.isAnswer, isRecursive || response.isAuthoritative { return response }
                failure = DNSQueryError("the name server \(server) has no answer for \(RemoteText.sanitized(name))")
            } catch {
                failure = error
            }
        }
        throw failure
    }

    /// Finds the zone that contains `name`, and its servers. An alias at `name` isn't followed.
    public func zone(of name: String) async throws(DNSQueryError) -> DNSZone {
        for candidate in DNSName.candidateZones(of: DNSName.normalized(name)) {
            let hosts = try await resolve(candidate, kind: .ns).answers
                .filter { $0.kind == .ns && $0.name == candidate }.compactMap(\.value)
            guard !hosts.isEmpty else { continue }
            var servers: [[SocketAddress]] = []
            for host in hosts.sorted().prefix(Self.maxServersPerZone) {
                guard let addresses = try? await addresses(of: host), !addresses.isEmpty else { continue }
                servers.append(addresses.prefix(8).map { SocketAddress(ip: $0, port: 53) })
            }
            guard !servers.isEmpty else { throw DNSQueryError("the name servers of \(candidate) have no address") }
            return DNSZone(name: candidate, servers: servers)
        }
        throw DNSQueryError("no name server is responsible for \(RemoteText.sanitized(name))")
    }

    /// The sorted values that each server of `zone` has for `name`; nil for a server that doesn't answer.
    public func authoritativeValues(named name: String, type: DNSRecordType, in zone: DNSZone) async -> [[String]?] {
        var values: [[String]?] = []
        for addresses in zone.servers {
            let response = try? await query(name, kind: DNSRecord.Kind(type), servers: addresses)
            values.append(response.map { $0.recordSet(named: name, type: type)?.values ?? [] })
        }
        return values
    }

    /// The first three name servers in the text of `resolv.conf`, or the local host as in the C library.
    static func resolvers(in text: String) -> [SocketAddress] {
        let addresses = text.split(whereSeparator: \.isNewline).compactMap { line -> IPAddress? in
            let words = line.split(whereSeparator: \.isWhitespace)
            return words.count >= 2 && words[0] == "nameserver" ? IPAddress(String(words[1])) : nil
        }
        return (addresses.isEmpty ? [.v4(0x7F00_0001)] : addresses.prefix(3)).map { SocketAddress(ip: $0, port: 53) }
    }
}
