using System.Net;
using System.Security.Cryptography;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.Credentials;
using Amazon.S3;
using Amazon.S3.Model;
using Barnabas.Proxies;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.ObjectStores;

/// <summary>
/// A bucket of S3, or of a server with its API. Every body is signed with its SHA-256, which all such servers check. The SDK's newer
/// checksums and its chunked bodies are off, because many servers refuse them. Thread-safe.
/// </summary>
internal sealed class S3Store : CloudStore
{
    private static readonly TimeSpan ConflictBackoff = TimeSpan.FromMilliseconds(50);

    private readonly S3Address _address;
    private readonly S3StorageClass? _storageClass;
    private readonly Lazy<AmazonS3Client> _client;

    /// <summary>To assume a role, the SDK makes a client of its own, which needs the handler too.</summary>
    static S3Store()
    {
        var handler = new ProxyRule(static sockets =>
        {
            sockets.AllowAutoRedirect = false;
            sockets.PooledConnectionLifetime = TimeSpan.FromMinutes(5);
        });
        AWSConfigs.HttpClientFactory = new SharedClient(new HttpClient(new DetachingHandler(handler)));
    }

    public S3Store(S3Address address, StoreContext context)
        : base(address, address.Proxy, context)
    {
        _address = address;
        _storageClass = address.StorageClass is { } name ? S3StorageClass.FindValue(name) : null;

        // Finding credentials may wait for the network, and is tried again after a failure.
        _client = new Lazy<AmazonS3Client>(CreateClient, LazyThreadSafetyMode.PublicationOnly);
    }

    private AmazonS3Client Client => _client.Value;

    private string Bucket => _address.Bucket;

    private ServerSideEncryptionMethod? Encryption =>
        _address.Encryption is { } method ? ServerSideEncryptionMethod.FindValue(method) : null;

    public override void Dispose()
    {
        if (_client.IsValueCreated)
        {
            Client.Dispose();
        }

        base.Dispose();
    }

    protected override Task PutWholeAsync(string key, PartBody body, CancellationToken cancellation)
    {
        PutObjectRequest request = PutRequest(key, body);
        request.StorageClass = _storageClass;
        return Client.PutObjectAsync(request, cancellation);
    }

    protected override async Task<IPartedUpload> BeginUploadAsync(string key, int parts, CancellationToken cancellation)
    {
        var request = new InitiateMultipartUploadRequest
        {
            BucketName = Bucket,
            Key = key,
            StorageClass = _storageClass,
            ServerSideEncryptionMethod = Encryption,
            ServerSideEncryptionKeyManagementServiceKeyId = _address.KmsKey,
        };
        string writeId = RandomNumberGenerator.GetHexString(32);
        request.Metadata.Add(WriteIdName, writeId);
        InitiateMultipartUploadResponse response = await Client.InitiateMultipartUploadAsync(request, cancellation).ConfigureAwait(false);
        return new MultipartUpload(this, key, response.UploadId, writeId, parts);
    }

    protected override async Task<bool> PutIfAsync(string key, byte[] content, string? expectedVersion, string writeId, CancellationToken cancellation)
    {
        for (int retries = 0; ; retries++)
        {
            PutObjectRequest request = PutRequest(key, new MemoryStream(content, writable: false));
            request.IfMatch = expectedVersion;
            request.IfNoneMatch = expectedVersion is null ? "*" : null;
            request.Metadata.Add(WriteIdName, writeId);
            try
            {
                await Client.PutObjectAsync(request, cancellation).ConfigureAwait(false);
                return true;
            }
            catch (AmazonS3Exception failure) when (failure.StatusCode == HttpStatusCode.PreconditionFailed || failure.ErrorCode == "NoSuchKey")
            {
                return false;
            }
            catch (AmazonS3Exception failure) when (failure.StatusCode == HttpStatusCode.Conflict && retries < MaxRetries)
            {
                // Another write of the key was under way, and may have failed too.
                await Task.Delay(ConflictBackoff * (1 << retries), Time, cancellation).ConfigureAwait(false);
            }
        }
    }

    protected override async Task<LastWrite?> LastWriteOfAsync(string key, CancellationToken cancellation)
    {
        try
        {
            GetObjectMetadataResponse response = await Client.GetObjectMetadataAsync(Bucket, key, cancellation).ConfigureAwait(false);
            return new LastWrite(response.ETag, response.Metadata[WriteIdName]);
        }
        catch (AmazonS3Exception failure) when (failure.StatusCode == HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    protected override async Task<Download?> DownloadAsync(string key, (long Position, int Length)? range, CancellationToken cancellation)
    {
        var request = new GetObjectRequest { BucketName = Bucket, Key = key };
        if (range is var (position, length))
        {
            request.ByteRange = new ByteRange(position, position + length - 1);
        }

        try
        {
            GetObjectResponse response = await Client.GetObjectAsync(request, cancellation).ConfigureAwait(false);
            return new Download(response.ResponseStream, response.ContentLength, response.ETag, response.ContentRange, response);
        }
        catch (AmazonS3Exception failure) when (failure.ErrorCode == "NoSuchKey")
        {
            return null;
        }
    }

    protected override async Task<ObjectPage> ListPageAsync(string prefix, string? continuation, CancellationToken cancellation)
    {
        var request = new ListObjectsV2Request { BucketName = Bucket, Prefix = prefix, ContinuationToken = continuation, MaxKeys = PageSize };
        ListObjectsV2Response response = await Client.ListObjectsV2Async(request, cancellation).ConfigureAwait(false);

        // Any other server's page would otherwise pass for an empty bucket.
        if (response.IsTruncated is not { } hasMore || (hasMore && string.IsNullOrEmpty(response.NextContinuationToken)))
        {
            throw new InvalidDataException("The response is not a complete listing of ListObjectsV2");
        }

        return new ObjectPage([.. (response.S3Objects ?? []).Select(Listed)], hasMore ? response.NextContinuationToken : null);

        static ListedObject Listed(S3Object item) =>
            new(item.Key, item.Size ?? 0, new DateTimeOffset((item.LastModified ?? DateTime.UnixEpoch).ToUniversalTime()).ToUnixTimeMilliseconds());
    }

    protected override async Task RemoveAsync(string key, CancellationToken cancellation)
    {
        try
        {
            await Client.DeleteObjectAsync(Bucket, key, cancellation).ConfigureAwait(false);
        }
        catch (AmazonS3Exception failure) when (failure.ErrorCode == "NoSuchKey")
        {
            // Amazon reports success for this, but some other servers do not.
        }
    }

    protected override async Task RemovePartsAsync(
        string prefix, Func<string, DateTimeOffset?, bool> isAbandoned, CancellationToken cancellation)
    {
        var request = new ListMultipartUploadsRequest { BucketName = Bucket, Prefix = prefix };
        try
        {
            ListMultipartUploadsResponse page;
            do
            {
                page = await Client.ListMultipartUploadsAsync(request, cancellation).ConfigureAwait(false);
                foreach (var upload in page.MultipartUploads ?? [])
                {
                    if (upload.Key.StartsWith(prefix, StringComparison.Ordinal) && isAbandoned(upload.Key, upload.Initiated))
                    {
                        await AbortAsync(upload.Key, upload.UploadId, cancellation).ConfigureAwait(false);
                    }
                }

                request.KeyMarker = page.NextKeyMarker;
                request.UploadIdMarker = page.NextUploadIdMarker;
            }
            while (page.IsTruncated == true);
        }
        catch (AmazonS3Exception failure) when ((int)failure.StatusCode is (>= 400 and <= 405) or 501)
        {
            // Policies written for Aiven's plug-in do not allow this listing, and some servers lack it.
            // The parts are then left to a lifecycle rule.
        }
    }

    protected override HttpStatusCode? StatusOf(Exception failure) => (failure as AmazonServiceException)?.StatusCode;

    protected override (StoreFault Fault, string Reason)? Explain(Exception failure) => failure switch
    {
        AmazonS3Exception { StatusCode: >= HttpStatusCode.Ambiguous } refusal => S3Errors.Explain(refusal, _address),
        AmazonServiceException { StatusCode: HttpStatusCode.BadRequest or HttpStatusCode.Forbidden } refusal =>
            (StoreFault.AccessDenied, $"AWS gave no credentials: {Shortened(refusal.Message)}."),
        AmazonClientException missing when missing.Message.Contains("RegionEndpoint", StringComparison.Ordinal) =>
            (StoreFault.Unavailable, "no region is set. Add region= to the URL, or set AWS_REGION."),
        AmazonClientException missing when missing.Message.Contains("credentials", StringComparison.OrdinalIgnoreCase) =>
            (StoreFault.AccessDenied, $"{Shortened(missing.Message)}. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or give the machine a role."),
        _ => null,
    };

    private AmazonS3Client CreateClient()
    {
        var config = new AmazonS3Config
        {
            ForcePathStyle = _address.IsPathStyle,
            HttpClientFactory = new SharedClient(Http),
            RetryMode = RequestRetryMode.Standard,
            MaxErrorRetry = MaxRetries,
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (_address.Endpoint is { } endpoint)
        {
            config.ServiceURL = endpoint.AbsoluteUri;
            config.AuthenticationRegion = _address.Region ?? Environment.GetEnvironmentVariable("AWS_REGION") ?? "us-east-1";
        }
        else if (_address.Region is { } region)
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(region);
        }

        AWSCredentials credentials = _address switch
        {
            { CredentialsFile: { } path } => new FileCredentials(path),
            { AccessKeyId: { } id, SessionToken: { } token } => new SessionAWSCredentials(id, _address.SecretAccessKey, token),
            { AccessKeyId: { } id } => new BasicAWSCredentials(id, _address.SecretAccessKey),
            _ => DefaultAWSCredentialsIdentityResolver.GetCredentials(config),
        };
        return new AmazonS3Client(credentials, config);
    }

    private PutObjectRequest PutRequest(string key, Stream body) => new()
    {
        BucketName = Bucket,
        Key = key,
        InputStream = body,
        ContentType = "application/octet-stream",
        UseChunkEncoding = false,
        ServerSideEncryptionMethod = Encryption,
        ServerSideEncryptionKeyManagementServiceKeyId = _address.KmsKey,
    };

    private async Task AbortAsync(string key, string uploadId, CancellationToken cancellation)
    {
        try
        {
            await Client.AbortMultipartUploadAsync(Bucket, key, uploadId, cancellation).ConfigureAwait(false);
        }
        catch (AmazonS3Exception failure) when (failure.ErrorCode == "NoSuchUpload")
        {
            // It was completed or aborted meanwhile.
        }
    }

    private sealed class MultipartUpload(S3Store store, string key, string uploadId, string writeId, int parts) : IPartedUpload
    {
        private readonly PartETag[] _sent = new PartETag[parts];

        public async Task SendAsync(int index, Stream body, CancellationToken cancellation)
        {
            var request = new UploadPartRequest
            {
                BucketName = store.Bucket,
                Key = key,
                UploadId = uploadId,
                PartNumber = index + 1,
                PartSize = body.Length,
                InputStream = body,
                UseChunkEncoding = false,
            };
            UploadPartResponse response = await store.Client.UploadPartAsync(request, cancellation).ConfigureAwait(false);
            _sent[index] = new PartETag(index + 1, response.ETag);
        }

        public async Task CommitAsync(CancellationToken cancellation)
        {
            var request = new CompleteMultipartUploadRequest { BucketName = store.Bucket, Key = key, UploadId = uploadId, PartETags = [.. _sent] };
            CompleteMultipartUploadResponse response;
            try
            {
                response = await store.Client.CompleteMultipartUploadAsync(request, cancellation).ConfigureAwait(false);
            }
            catch (AmazonS3Exception failure) when (failure.ErrorCode == "NoSuchUpload")
            {
                // If a slow commit loses its connection, the SDK repeats it, and may find that the first one has succeeded.
                if ((await store.LastWriteOfAsync(key, cancellation).ConfigureAwait(false))?.Id == writeId)
                {
                    return;
                }

                throw;
            }

            // S3 sends the status 200 before it knows the outcome.
            if (string.IsNullOrEmpty(response.ETag))
            {
                throw new InvalidDataException("The server did not confirm the multipart upload");
            }
        }

        public Task AbortAsync(CancellationToken cancellation) => store.AbortAsync(key, uploadId, cancellation);
    }

    private sealed class SharedClient(HttpClient client) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => client;

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

        public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;
    }
}
