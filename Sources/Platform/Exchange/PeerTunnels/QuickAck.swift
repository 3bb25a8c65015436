internal import Glibc
package import NIOCore

/// Turns off delayed TCP acknowledgements with `TCP_QUICKACK`.
package enum QuickAck {
    /// Acknowledges the bytes just received at once.
    ///
    /// Otherwise the kernel delays the ACK by up to 40 ms, which stalls a program that writes its response in two
    /// parts.
    package static func enable(_ channel: any Channel) {
        let option = ChannelOptions.Types.SocketOption(
            level: .tcp, name: NIOBSDSocket.Option(rawValue: TCP_QUICKACK))
        // This fails on a connection that has just closed, where it doesn't matter.
        try? channel.syncOptions?.setOption(option, value: 1)
    }
}
