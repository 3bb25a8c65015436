internal import Glibc
internal import NIOCore
public import Wire

/// Why the server can't listen.
public enum BindError: Error, Equatable, CustomStringConvertible {
    /// Another program listens on this port.
    case portInUse(Wire.SocketAddress)
    /// This process may not use this port.
    case notPermitted(Wire.SocketAddress)
    /// The address is unavailable, for example because IPv6 is disabled. An address that is merely not assigned yet can
    /// be bound.
    case addressNotAvailable(Wire.SocketAddress)
    /// Any other failure, with the system's error message.
    case failed(Wire.SocketAddress, reason: String)

    init(_ error: any Error, at address: Wire.SocketAddress) {
        let code = (error as? IOError)?.errnoCode
        switch code {
        case EADDRINUSE: self = .portInUse(address)
        case EACCES, EPERM: self = .notPermitted(address)
        case EADDRNOTAVAIL: self = .addressNotAvailable(address)
        default: self = .failed(address, reason: "\(error)")
        }
    }

    /// The address that can't be bound.
    public var address: Wire.SocketAddress {
        switch self {
        case .portInUse(let address), .notPermitted(let address), .addressNotAvailable(let address),
            .failed(let address, _):
            address
        }
    }

    /// A user-facing message with the cause and the remedy.
    public var description: String {
        switch self {
        case .portInUse(let address):
            """
            Port \(address.port) is in use: another program is listening on \(address). Find it with \
            `ss -ltnp 'sport = :\(address.port)'` and stop it, or set a different `port` under [http].
            """
        case .notPermitted(let address):
            """
            No permission to listen on \(address). Ports below 1024 need root or the capability \
            CAP_NET_BIND_SERVICE (in the systemd unit: AmbientCapabilities=CAP_NET_BIND_SERVICE). Or set a different \
            `port` under [http], such as 8080.
            """
        case .addressNotAvailable(let address):
            """
            This machine can't use the address \(address.ip). Correct `addresses` under [http], or leave it empty \
            to listen on all addresses.
            """
        case .failed(let address, let reason): "Can't listen on \(address): \(reason)."
        }
    }
}
