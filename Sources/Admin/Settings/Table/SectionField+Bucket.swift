/// A repeated section that names a bucket.
package protocol BucketSection: Sendable {
    var bucket: Configuration.Bucket { get set }
}

extension SectionField where Element: BucketSection {
    /// The keys of a bucket. With `isRequired`, the shipped file shows them.
    package static func bucketFields(isRequired: Bool) -> [Self] {
        typealias Bucket = Configuration.Bucket
        return [
            Self(
                "bucket", \.bucket.name, .string(Bucket.parseName), isRequired: isRequired,
                example: isRequired ? "\"my-site\"" : nil, help: "the name of the bucket"),
            Self(
                "prefix", \.bucket.prefix, .string(Bucket.parsePrefix), defaultDescription: "the whole bucket",
                help: "a folder in the bucket, of at most 256 bytes: `\"blog\"`"),
            Self(
                "endpoint", \.bucket.endpoint, .string(Bucket.parseEndpoint), defaultDescription: "AWS",
                help: "the provider's URL for S3, without the bucket: `\"https://s3.example.org\"`"),
            Self(
                "region", \.bucket.region, .string(Bucket.parseRegion), defaultDescription: "what the provider says",
                help: "the region of the bucket: `\"eu-central-1\"`"),
            Self(
                "key_id", \.bucket.keyID, .string(SettingParser.credential), isRequired: isRequired,
                example: isRequired ? "\"your-key-id\"" : nil, help: "the ID of the access key"),
            Self(
                "secret", \.bucket.secret, .string(SettingParser.credential), isSecret: true,
                example: isRequired ? "\"your-secret\"" : nil, help: "the secret of the access key, at most 1 KB"),
            Self(
                "addressing", \.bucket.addressing, .choice,
                help: "whether the bucket's name goes into the `\"host\"` or the `\"path\"` of a URL. `\"auto\"` "
                    + "takes the host at AWS, and the path elsewhere"),
        ]
    }
}
