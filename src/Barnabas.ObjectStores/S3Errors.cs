using System.Net;
using Amazon.Runtime.Internal;
using Amazon.S3;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.ObjectStores;

/// <summary>The cause and the remedy for each error response of S3. Stateless.</summary>
internal static class S3Errors
{
    public static (StoreFault Fault, string Reason) Explain(AmazonS3Exception refusal, S3Address address)
    {
        string code = $"{(int)refusal.StatusCode} {CloudStore.Shortened(refusal.ErrorCode ?? "")}".TrimEnd();
        string text = CloudStore.Shortened(refusal.Message);
        return (refusal.ErrorCode, refusal.StatusCode) switch
        {
            ("NoSuchBucket", _) => (StoreFault.NoSuchBucket, $"the bucket does not exist ({code}). Create it, or correct its name."),
            ("AuthorizationHeaderMalformed" or "IllegalLocationConstraintException", _) or (_, HttpStatusCode.MovedPermanently) =>
                (StoreFault.NoSuchBucket, $"the bucket is not in the region {address.Region ?? "that was used"} ({code}: {text}). Set the region to {RegionOf(refusal)}."),
            ("InvalidAccessKeyId", _) => (StoreFault.AccessDenied, $"the access key id is unknown ({code}). Correct the credentials."),
            ("SignatureDoesNotMatch", _) => (StoreFault.AccessDenied, $"the secret access key is wrong ({code}). Correct the credentials."),
            ("ExpiredToken" or "InvalidToken" or "TokenRefreshRequired", _) =>
                (StoreFault.AccessDenied, $"the session token is wrong or has expired ({code}). Renew the credentials."),
            ("RequestTimeTooSkewed", _) => (StoreFault.AccessDenied, $"this machine's clock differs too much from the store's ({code}). Set the clock."),
            ("InvalidObjectState", _) => (StoreFault.Unreadable, $"the object is archived ({code}). Restore it, and exclude the prefix from archiving."),
            (_, HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized) =>
                (StoreFault.AccessDenied, $"access is denied ({code}: {text}). Allow listing the bucket, and reading, writing and deleting its objects. "
                    + "If the bucket demands encryption, set encryption= or kms-key= in the URL, and allow the use of that key."),
            ("SlowDown", _) or (_, HttpStatusCode.TooManyRequests) => (StoreFault.Unavailable, $"the store is throttling requests ({code})."),
            (_, HttpStatusCode.NotImplemented) =>
                (StoreFault.Unavailable, $"the server lacks a feature ({code}: {text}). It must support conditional writes and multipart uploads."),
            _ => (StoreFault.Unavailable, $"the store responded with {code}: {text}."),
        };
    }

    private static string RegionOf(AmazonS3Exception refusal) =>
        (refusal.InnerException as HttpErrorResponseException)?.Response.GetHeaderValue("x-amz-bucket-region") is { Length: > 0 } region
            ? CloudStore.Shortened(region)
            : "that of the bucket";
}
