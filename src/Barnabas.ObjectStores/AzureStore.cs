using System.Net;
using System.Security.Cryptography;
using System.Text;
using Azure;
using Azure.Core.Pipeline;
using Azure.Identity;
using Azure.Storage;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using Barnabas.Proxies;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.ObjectStores;

/// <summary>A container of Azure Blob Storage, with a block blob for each object. The server checks the MD5 of every body. Thread-safe.</summary>
internal sealed class AzureStore : CloudStore
{
    private readonly AzureAddress _address;
    private readonly Lazy<BlobContainerClient> _container;

    public AzureStore(AzureAddress address, StoreContext context)
        : base(address, address.Proxy, context)
    {
        _address = address;
        _container = new Lazy<BlobContainerClient>(CreateClient, LazyThreadSafetyMode.PublicationOnly);
    }

    protected override Task PutWholeAsync(string key, PartBody body, CancellationToken cancellation) =>
        Blob(key).UploadAsync(body, new BlobUploadOptions { ProgressHandler = body }, cancellation);

    protected override Task<IPartedUpload> BeginUploadAsync(string key, int parts, CancellationToken cancellation) =>
        Task.FromResult<IPartedUpload>(new BlockUpload(Blob(key), parts));

    protected override async Task<bool> PutIfAsync(string key, byte[] content, string? expectedVersion, string writeId, CancellationToken cancellation)
    {
        var options = new BlobUploadOptions
        {
            Conditions = expectedVersion is null ? new() { IfNoneMatch = ETag.All } : new() { IfMatch = new ETag(expectedVersion) },
            Metadata = new Dictionary<string, string> { [WriteIdName] = writeId },
        };
        try
        {
            await Blob(key).UploadAsync(new MemoryStream(content, writable: false), options, cancellation).ConfigureAwait(false);
            return true;
        }
        catch (RequestFailedException failure) when (failure.ErrorCode is "ConditionNotMet" or "BlobAlreadyExists" or "BlobNotFound")
        {
            return false;
        }
    }

    protected override async Task<LastWrite?> LastWriteOfAsync(string key, CancellationToken cancellation)
    {
        try
        {
            BlobProperties properties = await Blob(key).GetPropertiesAsync(cancellationToken: cancellation).ConfigureAwait(false);
            return new LastWrite(properties.ETag.ToString("H"), properties.Metadata.TryGetValue(WriteIdName, out string? id) ? id : null);
        }
        catch (RequestFailedException failure) when (failure.ErrorCode == "BlobNotFound")
        {
            return null;
        }
    }

    protected override async Task<Download?> DownloadAsync(string key, (long Position, int Length)? range, CancellationToken cancellation)
    {
        var options = new BlobDownloadOptions { Range = range is var (position, length) ? new HttpRange(position, length) : default };
        try
        {
            BlobDownloadStreamingResult result = await Blob(key).DownloadStreamingAsync(options, cancellation).ConfigureAwait(false);
            return new Download(result.Content, result.Details.ContentLength, result.Details.ETag.ToString("H"), result.Details.ContentRange, result);
        }
        catch (RequestFailedException failure) when (failure.ErrorCode == "BlobNotFound")
        {
            return null;
        }
    }

    protected override async Task<ObjectPage> ListPageAsync(string prefix, string? continuation, CancellationToken cancellation)
    {
        AsyncPageable<BlobItem> blobs = _container.Value.GetBlobsAsync(BlobTraits.Metadata, BlobStates.None, prefix, cancellation);
        Page<BlobItem> page = await blobs.AsPages(continuation, PageSize).FirstAsync(cancellation).ConfigureAwait(false);

        // An account with a hierarchical namespace lists its directories as blobs.
        IEnumerable<BlobItem> files = page.Values.Where(static item => item.Metadata?.ContainsKey("hdi_isfolder") is not true);
        return new ObjectPage([.. files.Select(Listed)], string.IsNullOrEmpty(page.ContinuationToken) ? null : page.ContinuationToken);

        static ListedObject Listed(BlobItem item) =>
            new(item.Name, item.Properties.ContentLength ?? 0, item.Properties.LastModified?.ToUnixTimeMilliseconds() ?? 0);
    }

    protected override async Task RemoveAsync(string key, CancellationToken cancellation)
    {
        try
        {
            // Not DeleteIfExists, which also succeeds if the container is missing.
            await Blob(key).DeleteAsync(cancellationToken: cancellation).ConfigureAwait(false);
        }
        catch (RequestFailedException failure) when (failure.ErrorCode == "BlobNotFound")
        {
            // That is the aim.
        }
    }

    protected override HttpStatusCode? StatusOf(Exception failure) => (HttpStatusCode?)(failure as RequestFailedException)?.Status;

    protected override (StoreFault Fault, string Reason)? Explain(Exception failure) => failure switch
    {
        RequestFailedException { Status: > 0 } refusal => Explain(refusal),
        AuthenticationFailedException missing => (
            StoreFault.AccessDenied,
            $"Azure gave no credentials: {Shortened(missing.Message)}. Give the machine an identity, or set AZURE_CLIENT_ID, AZURE_TENANT_ID and AZURE_CLIENT_SECRET."),
        _ => null,
    };

    private static (StoreFault Fault, string Reason) Explain(RequestFailedException refusal)
    {
        string code = $"{refusal.Status} {Shortened(refusal.ErrorCode ?? "")}".TrimEnd();
        return (refusal.ErrorCode, (HttpStatusCode)refusal.Status) switch
        {
            ("ContainerNotFound" or "ContainerBeingDeleted", _) =>
                (StoreFault.NoSuchBucket, $"the container does not exist ({code}). Create it, or correct its name."),
            ("AuthenticationFailed", _) or (_, HttpStatusCode.Unauthorized) =>
                (StoreFault.AccessDenied, $"the account's key or the token is wrong or has expired ({code}). Correct the credentials, and check the clock."),
            (_, HttpStatusCode.Forbidden) => (
                StoreFault.AccessDenied,
                $"access is denied ({code}). Check the credentials, the account's firewall, and the role Storage Blob Data Contributor."),
            ("BlobArchived", _) => (StoreFault.Unreadable, $"the blob is archived ({code}). Rehydrate it, and exclude the prefix from archiving."),
            ("ServerBusy", _) or (_, HttpStatusCode.TooManyRequests) => (StoreFault.Unavailable, $"the store is throttling requests ({code})."),
            _ => (StoreFault.Unavailable, $"the store responded with {code}: {Shortened(refusal.Message)}."),
        };
    }

    private BlockBlobClient Blob(string key) => _container.Value.GetBlockBlobClient(key);

    private BlobContainerClient CreateClient()
    {
        // The SDK's default is the newest version, which reaches some regions and clouds only months later.
        var options = new BlobClientOptions(BlobClientOptions.ServiceVersion.V2023_11_03) { Transport = new HttpClientTransport(Http) };
        options.Retry.MaxRetries = MaxRetries;
        options.Retry.Delay = TimeSpan.FromMilliseconds(200);
        options.Retry.NetworkTimeout = Timeout.InfiniteTimeSpan;
        options.TransferValidation.Upload.ChecksumAlgorithm = StorageChecksumAlgorithm.MD5;
        try
        {
            return CreateService(options).GetBlobContainerClient(_address.Container);
        }
        catch (Exception failure) when (failure is FormatException or ArgumentException)
        {
            // The SDK's message may quote the secret.
            throw new ObjectStoreException(
                StoreFault.AccessDenied,
                $"The credentials for {Location} cannot be used. An account key must be Base64, a connection string must be complete, and an identity needs https.");
        }
    }

    private BlobServiceClient CreateService(BlobClientOptions options)
    {
        if (_address.ConnectionString is { } connection)
        {
            return new BlobServiceClient(connection, options);
        }

        Uri endpoint = _address.Endpoint ?? new Uri($"https://{_address.Account}.blob.core.windows.net");
        return _address switch
        {
            { AccountKey: { } key } => new BlobServiceClient(endpoint, new StorageSharedKeyCredential(_address.Account, key), options),
            { SasToken: { } token } => new BlobServiceClient(endpoint, new AzureSasCredential(token), options),
            _ => new BlobServiceClient(endpoint, new DefaultAzureCredential(LoginOptions()), options),
        };

        // The library requests tokens on connections of its own, and takes a name of at most 24 characters.
        static DefaultAzureCredentialOptions LoginOptions() =>
            new() { Diagnostics = { ApplicationId = ProxyRule.Product[..Math.Min(ProxyRule.Product.Length, 24)] } };
    }

    private sealed class BlockUpload(BlockBlobClient blob, int parts) : IPartedUpload
    {
        /// <summary>Keeps two uploads of one key from mixing their blocks.</summary>
        private readonly string _id = RandomNumberGenerator.GetHexString(31);

        public Task SendAsync(int index, Stream body, CancellationToken cancellation) =>
            blob.StageBlockAsync(BlockId(index), body, new BlockBlobStageBlockOptions(), cancellation);

        public Task CommitAsync(CancellationToken cancellation) =>
            blob.CommitBlockListAsync(Enumerable.Range(0, parts).Select(BlockId), new CommitBlockListOptions(), cancellation);

        /// <summary>Azure has no such request. It drops the blocks when the key is written or deleted, or after a week.</summary>
        public Task AbortAsync(CancellationToken cancellation) => Task.CompletedTask;

        /// <summary>The ids of a blob's blocks must have the same length.</summary>
        private string BlockId(int index) => Convert.ToBase64String(Encoding.ASCII.GetBytes($"{_id}{index:D5}"));
    }
}
