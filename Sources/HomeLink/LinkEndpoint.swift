/// Where a home accepts links from other homes.
public enum LinkEndpoint {
    /// The path of the WebSocket on the web server's ports.
    public static let path = "/.bramble/link"
}
