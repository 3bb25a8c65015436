internal import FeatureKit
internal import HomeLink
internal import HomeRecords
internal import Homes
internal import Outside

/// One attempt at each IP address of each of a home's addresses. Names are resolved anew in every round.
struct DialRound {
    /// Why no attempt has succeeded.
    struct Failure: Error {
        /// The failure that says most; nil if nothing was tried.
        var cause: DialFailure?
        /// One or two sentences for the user.
        var description = "It has no address, so this home waits for it to connect."
    }

    private let addresses: [HomeAddress]
    private let round: Int
    private let context: LinkContext

    /// How long the lookup of a name may take.
    private static let resolveTimeout = Duration.seconds(8)

    init(_ addresses: [HomeAddress], round: Int, context: LinkContext) {
        (self.addresses, self.round, self.context) = (addresses, round, context)
    }

    /// Returns the first connection. It gives up early when `isNeeded` returns false.
    func run(_ dialer: LinkDialer, while isNeeded: () -> Bool = { true }) async -> Result<LinkConnection, Failure> {
        var (failure, tried) = (Failure(), Set<[String]>())
        func record(_ cause: DialFailure, at address: HomeAddress) {
            guard failure.cause == nil || cause.isRefusal && failure.cause?.isRefusal == false else { return }
            failure = Failure(cause: cause, description: describe(cause, at: address))
        }
        for address in addresses where isNeeded() && !Task.isCancelled {
            let found = try? await LinkError.withTimeout(Self.resolveTimeout) {
                await HostResolver.addresses(of: address.host)
            }
            if found?.isEmpty != false { record(.unresolved, at: address) }
            for ip in LinkPolicy.order(found ?? [], round: round) where isNeeded() && !Task.isCancelled {
                // A proxy may route by the name, so the same IP address is tried again without it.
                guard tried.insert(["\(address)", "\(ip)"]).inserted else { continue }
                do { return .success(try await dialer.connect(to: address, at: ip)) } catch {
                    record(error, at: address)
                }
            }
        }
        return .failure(failure)
    }

    private func describe(_ failure: DialFailure, at address: HomeAddress) -> String {
        let stored = context.links.stored.value
        return switch failure {
        case .unresolved: "The name \(address.host) has no address."
        case .refused: "\(address) refuses connections. Check that the router there forwards port \(address.port)."
        case .unreachable: "\(address) doesn't answer."
        case .broken: "\(address) ended the connection. Check that this port is \(address.usesTLS ? "HTTPS" : "HTTP")."
        case .httpStatus(404): "\(address) answers, but has no link or invitation for this home."
        case .httpStatus(302), .httpStatus(401), .httpStatus(403):
            "A proxy at \(address) blocks the link. Exempt \(LinkEndpoint.path) from its sign-in and its bot protection."
        case .httpStatus(502): "The tunnel or proxy at \(address) gets no answer. Check the port of its service."
        case .httpStatus(530): "The tunnel of \(address) isn't connected."
        case .httpStatus(426): "A proxy at \(address) doesn't pass WebSockets on."
        case .httpStatus(let status): "\(address) answers with status \(status) at \(LinkEndpoint.path)."
        case .otherHome(let id) where id == stored.linkID:
            "\(address) leads back to this home. Give the other home an address of its own, and enter it with "
                + "`bramble home address`. Without an open port, run `bramble tunnel add this-home` there."
        case .otherHome(let id): "\(address) leads to \(stored.linked?.other(id)?.name ?? "another home")."
        case .keyRefused: "\(address) answers, but doesn't know this home. It may have been removed there."
        }
    }
}

extension DialFailure {
    /// Whether a server has answered that it doesn't know the key.
    var isRefusal: Bool { self == .keyRefused || self == .httpStatus(404) }
}
