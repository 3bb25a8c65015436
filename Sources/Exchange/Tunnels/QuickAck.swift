internal import Glibc
package import NIOCore

/// When the system tells the other end of a connection that bytes have come.
package enum QuickAck {
    /// At once, for what has come just now. Else it waits up to 40 ms for something that goes the same way, and a program that sends its
    /// answer in two parts waits with it.
    package static func enable(_ channel: any Channel) {
        let option = ChannelOptions.Types.SocketOption(
            level: .tcp, name: NIOBSDSocket.Option(rawValue: TCP_QUICKACK))
        // It fails on a connection that has just ended, where nothing depends on it.
        try? channel.syncOptions?.setOption(option, value: 1)
    }
}
