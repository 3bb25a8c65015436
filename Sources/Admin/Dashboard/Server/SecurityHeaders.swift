/// The headers of every response. There are no CORS headers, so no other origin can read one.
enum SecurityHeaders {
    /// Allows only the dashboard's own files, and with Trusted Types no string can become markup or a script.
    /// The one policy makes the URL of the worker that hashes files.
    static let contentSecurityPolicy = [
        "default-src 'none'", "script-src 'self'", "style-src 'self'", "img-src 'self' data: blob:",
        "manifest-src 'self'", "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'",
        "require-trusted-types-for 'script'", "trusted-types worker", "connect-src 'self'",
    ].joined(separator: "; ")

    /// `probeURL` extends the last directive, `connect-src`.
    static func all(isSecure: Bool, probeURL: String?) -> [String: String] {
        var headers = [
            "Content-Security-Policy": contentSecurityPolicy + (probeURL.map { " " + $0 } ?? ""),
            "X-Frame-Options": "DENY",
            "X-Content-Type-Options": "nosniff", "Referrer-Policy": "same-origin",
            "Cross-Origin-Resource-Policy": "same-origin", "Cache-Control": "no-store",
        ]
        // Without TLS, browsers ignore this header and log an error.
        if isSecure { headers["Cross-Origin-Opener-Policy"] = "same-origin" }
        return headers
    }
}
