internal import Glibc
internal import NIOCore

/// TCP keepalive options, which detect a peer that vanished without closing, such as after a power cut.
enum KeepAlive {
    /// The idle time before the first probe, in seconds.
    static let idle = option(TCP_KEEPIDLE)
    /// The interval between probes, in seconds. The connection closes after nine unanswered probes.
    static let interval = option(TCP_KEEPINTVL)

    private static func option(_ name: Int32) -> ChannelOptions.Types.SocketOption {
        ChannelOptions.Types.SocketOption(level: .tcp, name: NIOBSDSocket.Option(rawValue: name))
    }
}
