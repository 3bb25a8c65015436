internal import Outside
package import Settings

extension S3Client {
    /// Creates a client for a bucket of the settings. Its connections stay open between calls, and end with it.
    package init(settings bucket: Configuration.Bucket) {
        let location = S3Bucket(
            name: bucket.name, prefix: bucket.prefix, endpoint: bucket.endpoint, region: bucket.region,
            keyID: bucket.keyID, secret: bucket.secret,
            usesVirtualHost: bucket.addressing == .auto ? nil : bucket.addressing == .host)
        self.init(location, http: OutsideHTTPClient.forDaemon(idleTimeout: .seconds(60)))
    }
}
