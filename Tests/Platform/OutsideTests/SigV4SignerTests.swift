import FoundationEssentials
import Testing

@testable import Outside

/// The signatures are botocore's. The first request is `get-vanilla` of AWS's test suite.
@Suite("Signature Version 4")
struct SigV4SignerTests {
    private func authorization(_ request: OutsideHTTPRequest, service: String) -> String {
        let signer = SigV4Signer(
            accessKeyID: "AKIDEXAMPLE", secretAccessKey: "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY",
            region: "us-east-1", service: service)
        return signer.sign(request, at: Date(timeIntervalSince1970: 1_440_938_160)).headers["Authorization"] ?? ""
    }

    @Test("the header names the key, the scope and the signed headers")
    func header() {
        #expect(
            authorization(.init(url: "https://example.amazonaws.com/"), service: "service")
                == "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/service/aws4_request, "
                + "SignedHeaders=host;x-amz-date, "
                + "Signature=5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31")
    }

    @Test("the query is sorted by name, the port is signed, and the path is encoded twice")
    func query() {
        let url = "https://example.org:8443/a%20b/rrset?name=%5C052.example.org.&maxitems=20&a-b=1&a="
        let header = authorization(.init(url: url), service: "route53")
        #expect(header.hasSuffix("48835ec4564adcc34ec581db40bebc4e42b4c899095fcfb7ca9e9ee2f7655292"))
    }

    @Test("the body and its type are signed")
    func body() {
        let request = OutsideHTTPRequest(
            method: "POST", url: "https://example.org/rrset/", headers: ["Content-Type": "application/xml"],
            body: Array("<a/>".utf8))
        let header = authorization(request, service: "route53")
        #expect(header.hasSuffix("6be9accbc8fa9a57c61427e36a79887ebc5e1861d126753593f70900b7ba5c2e"))
    }

    @Test("for S3, the path is encoded once")
    func s3() {
        let header = authorization(.init(url: "https://example.org/" + URLEncoding.encode("a b+ü.html")), service: "s3")
        #expect(header.hasSuffix("368ad26a7481c60a4d957a7504a1df9406252e6a99f4d182fd8777a22758df74"))
    }
}
