using System.Net;
using System.Security.Authentication;
using System.Security.Cryptography;
using Barnabas.Proxies;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.ObjectStores;

/// <summary>
/// What S3 and Azure Blob Storage have in common. Their SDKs repeat a request that was throttled or lost its connection, with a
/// growing backoff. <see cref="Attempt"/> repeats one that hangs, and <see cref="TimedStore"/> bounds the total time.
/// Thread-safe.
/// </summary>
internal abstract class CloudStore : IObjectStore
{
    /// <summary>S3's limit. Azure allows five times as many.</summary>
    public const int MaxParts = 10_000;

    public const int MaxPartsInFlight = 4;

    /// <summary>S3's documentation allows several minutes for joining the parts.</summary>
    public static readonly TimeSpan CommitTimeout = TimeSpan.FromMinutes(15);

    protected const int MaxRetries = 4;

    /// <summary>The metadata in which a conditional write or a multipart upload leaves a random id.</summary>
    protected const string WriteIdName = "barnabaswrite";

    private const string NotStored = "the server reported success, but does not have what was sent. Check any proxy in between.";
    private const int MaxReasonLength = 300;
    private static readonly TimeSpan AbortTimeout = TimeSpan.FromSeconds(10);

    private readonly PartBuffers _buffers;
    private readonly StoreProxy? _socks;
    private readonly AttemptHandler _handler;

    protected CloudStore(StoreAddress address, StoreProxy? proxy, StoreContext context)
    {
        Location = address.BucketLocation;
        Time = context.Time;
        _buffers = new PartBuffers(context.MaxUploadBytes);
        _socks = proxy;

        // The addresses behind a store's name change.
        _handler = new AttemptHandler(Connections(TimeSpan.FromMinutes(5)), Connections(TimeSpan.Zero));
        Http = new HttpClient(_handler) { Timeout = Timeout.InfiniteTimeSpan };

        DetachingHandler Connections(TimeSpan lifetime) => new(new ProxyRule(sockets =>
        {
            sockets.AllowAutoRedirect = false;
            sockets.UseCookies = false;
            sockets.ConnectTimeout = TimeSpan.FromSeconds(5);
            sockets.PooledConnectionLifetime = lifetime;
            sockets.Proxy = proxy is null ? null : Socks(proxy);
        }));
    }

    public string Location { get; }

    /// <summary>How many keys a listing asks for at a time. The default is the most that S3 sends.</summary>
    public int PageSize { get; set; } = 1000;

    protected HttpClient Http { get; }

    protected TimeProvider Time { get; }

    public async Task PutAsync(string key, ObjectContent content, CancellationToken cancellation)
    {
        string action = $"upload {key}";
        if (content.Length > (long)MaxParts * PartBuffers.PartBytes)
        {
            throw Failure(StoreFault.Unreadable, action, $"its {content.Length} bytes need more than {MaxParts} parts.");
        }

        if (content.Length <= PartBuffers.PartBytes)
        {
            PartBody whole = await _buffers.ReadAsync(content, 0, [], cancellation).ConfigureAwait(false);
            await SendAsync(action, whole, (body, token) => PutWholeAsync(key, body, token), cancellation).ConfigureAwait(false);
        }
        else
        {
            await PutInPartsAsync(action, key, content, cancellation).ConfigureAwait(false);
        }

        // The caller will delete its own copy. A proxy's maintenance page has the status 200 too, and a policy may allow
        // writing an object but not reading it.
        if (!await EndsAtAsync(key, content.Length, cancellation).ConfigureAwait(false))
        {
            throw Failure(StoreFault.Unavailable, action, NotStored);
        }
    }

    public Task<bool> TryPutAsync(string key, ReadOnlyMemory<byte> content, string? expectedVersion, CancellationToken cancellation)
    {
        string action = $"write {key}";
        string writeId = RandomNumberGenerator.GetHexString(32);
        return CallAsync(action, token => WriteAsync(expectedVersion, token), cancellation);

        // The object decides, not the response. If that is lost, the SDK repeats the request, and the condition fails on
        // the object that the first one wrote.
        async Task<bool> WriteAsync(string? condition, CancellationToken token)
        {
            bool isAccepted = await PutIfAsync(key, content.ToArray(), condition, writeId, token).ConfigureAwait(false);
            LastWrite? last = await LastWriteOfAsync(key, token).ConfigureAwait(false);
            if (last?.Id == writeId)
            {
                return true;
            }

            bool hasChanged = last?.Version != expectedVersion;
            if (isAccepted)
            {
                bool hasLaterWriter = hasChanged && last?.Id is not null;
                return hasLaterWriter ? true : throw Failure(StoreFault.Unavailable, action, NotStored);
            }

            if (hasChanged)
            {
                return false;
            }

            // Some releases of Ceph match a version only without its quotes.
            return condition is ['"', .. string bare, '"']
                ? await WriteAsync(bare, token).ConfigureAwait(false)
                : throw Failure(StoreFault.Unavailable, action, "the server refused a condition that holds. It must support conditional writes.");
        }
    }

    public Task<StoredObject?> GetAsync(string key, int maxBytes, CancellationToken cancellation)
    {
        string action = $"read {key}";
        return CallAsync(action, ReadWholeAsync, cancellation);

        async Task<StoredObject?> ReadWholeAsync(CancellationToken token)
        {
            using Download? download = await DownloadAsync(key, null, token).ConfigureAwait(false);
            if (download is null)
            {
                return null;
            }

            if (string.IsNullOrEmpty(download.Version))
            {
                throw Failure(StoreFault.Unavailable, action, "the response has no ETag. Check the endpoint, and any proxy in between.");
            }

            if (download.Length < 0 || download.Length > maxBytes)
            {
                throw Failure(StoreFault.Unreadable, action, $"it has {download.Length} bytes, and at most {maxBytes} were expected.");
            }

            byte[] bytes = new byte[download.Length];
            await download.ReadAsync(bytes, token).ConfigureAwait(false);
            return new StoredObject(bytes, download.Version);
        }
    }

    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation)
    {
        string action = $"read {key}";
        return CallAsync(action, ReadRangeAsync, cancellation);

        async Task<int> ReadRangeAsync(CancellationToken token)
        {
            // HTTP has no empty range.
            int asked = Math.Max(destination.Length, 1);
            try
            {
                using Download download = await DownloadAsync(key, (position, asked), token).ConfigureAwait(false)
                    ?? throw new ObjectStoreException(StoreFault.NoSuchObject, $"{key} does not exist in {Location}.");
                if (!download.IsRange(position, asked))
                {
                    throw Failure(StoreFault.Unavailable, action, "the server sent another range than the one requested. Check any proxy in between.");
                }

                int length = (int)Math.Min(download.Length, destination.Length);
                await download.ReadAsync(destination[..length], token).ConfigureAwait(false);
                return length;
            }
            catch (Exception failure) when (StatusOf(failure) == HttpStatusCode.RequestedRangeNotSatisfiable)
            {
                return 0;
            }
        }
    }

    public Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation) =>
        CallAsync($"list '{prefix}'", token => ListPageAsync(prefix, continuation, token), cancellation);

    public Task DeleteAsync(string key, CancellationToken cancellation) =>
        CallAsync($"delete {key}", token => RemoveAsync(key, token), cancellation);

    public Task AbortUploadsAsync(string prefix, Func<string, DateTimeOffset?, bool> isAbandoned, CancellationToken cancellation) =>
        CallAsync("abort interrupted uploads", token => RemovePartsAsync(prefix, isAbandoned, token), cancellation);

    public virtual void Dispose() => Http.Dispose();

    /// <summary>The first line of a text from the server or the SDK. Later lines may repeat the request, with its signature.</summary>
    public static string Shortened(string text)
    {
        // .NET quotes the URL of a proxy with its password.
        string safe = ProxyRule.WithoutLogins(text);
        string line = string.Concat(safe.TakeWhile(static character => !char.IsControl(character)).Take(MaxReasonLength));
        return line.TrimEnd('.', ' ');
    }

    protected abstract Task PutWholeAsync(string key, PartBody body, CancellationToken cancellation);

    protected abstract Task<IPartedUpload> BeginUploadAsync(string key, int parts, CancellationToken cancellation);

    /// <summary>Returns false if the condition failed.</summary>
    protected abstract Task<bool> PutIfAsync(string key, byte[] content, string? expectedVersion, string writeId, CancellationToken cancellation);

    /// <summary>Returns null if the object does not exist.</summary>
    protected abstract Task<LastWrite?> LastWriteOfAsync(string key, CancellationToken cancellation);

    /// <summary>Returns null only if the store itself says that its bucket lacks the object.</summary>
    protected abstract Task<Download?> DownloadAsync(string key, (long Position, int Length)? range, CancellationToken cancellation);

    protected abstract Task<ObjectPage> ListPageAsync(string prefix, string? continuation, CancellationToken cancellation);

    protected abstract Task RemoveAsync(string key, CancellationToken cancellation);

    /// <summary>Azure removes them by itself, after a week.</summary>
    protected virtual Task RemovePartsAsync(string prefix, Func<string, DateTimeOffset?, bool> isAbandoned, CancellationToken cancellation) =>
        Task.CompletedTask;

    protected abstract HttpStatusCode? StatusOf(Exception failure);

    /// <summary>The cause and the remedy of a failure that the SDK reports. Null for others, such as those of the network.</summary>
    protected abstract (StoreFault Fault, string Reason)? Explain(Exception failure);

    private static WebProxy Socks(StoreProxy proxy) => new(new UriBuilder("socks5", proxy.Host, proxy.Port).Uri)
    {
        Credentials = proxy.User is null ? null : new NetworkCredential(proxy.User, proxy.Password),
    };

    private async Task<bool> EndsAtAsync(string key, long length, CancellationToken cancellation)
    {
        long last = Math.Max(length - 1, 0);
        try
        {
            return last + await ReadAsync(key, last, new byte[2], cancellation).ConfigureAwait(false) == length;
        }
        catch (ObjectStoreException failure) when (failure.Fault == StoreFault.NoSuchObject)
        {
            return false;
        }
    }

    private async Task PutInPartsAsync(string action, string key, ObjectContent content, CancellationToken cancellation)
    {
        int parts = (int)((content.Length - 1) / PartBuffers.PartBytes) + 1;
        IPartedUpload upload = await CallAsync(action, token => BeginUploadAsync(key, parts, token), cancellation).ConfigureAwait(false);
        try
        {
            await SendPartsAsync(action, upload, content, parts, cancellation).ConfigureAwait(false);
            await content.WithoutDeadlineAsync(() => CommitAsync(action, upload, cancellation)).ConfigureAwait(false);
        }
        catch
        {
            // The caller needs the first failure. If this fails too, the sweep removes the parts.
            using var timeout = new CancellationTokenSource(AbortTimeout, Time);
            await CallAsync(action, upload.AbortAsync, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    private async Task SendPartsAsync(string action, IPartedUpload upload, ObjectContent content, int parts, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var sending = new Queue<Task>();
        try
        {
            for (int next = 0; next < parts; next++)
            {
                while (sending.Count == MaxPartsInFlight || (sending.TryPeek(out Task? oldest) && oldest.IsCompleted))
                {
                    await sending.Dequeue().ConfigureAwait(false);
                }

                int index = next;
                PartBody part = await _buffers.ReadAsync(content, (long)index * PartBuffers.PartBytes, sending, stop.Token).ConfigureAwait(false);
                sending.Enqueue(SendAsync(action, part, (body, token) => upload.SendAsync(index, body, token), stop.Token));
            }

            while (sending.TryDequeue(out Task? last))
            {
                await last.ConfigureAwait(false);
            }
        }
        finally
        {
            // Parts are left only after a failure. One that arrived after the abort would stay in the store.
            await stop.CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(sending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private Task SendAsync(string action, PartBody part, Func<PartBody, CancellationToken, Task> send, CancellationToken cancellation) =>
        _buffers.SendAsync(part, body => CallAsync(action, token => send(body.Reopen(), token), cancellation, Attempt.UploadTimeout));

    /// <summary>Silence is no reason to repeat a commit: the server may be at work, and would have to start again.</summary>
    private async Task CommitAsync(string action, IPartedUpload upload, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(CommitTimeout, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            await CallAsync(action, upload.CommitAsync, either.Token, Timeout.InfiniteTimeSpan).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            throw Failure(StoreFault.Unavailable, action, $"the store did not join the parts in {CommitTimeout.TotalMinutes:0} minutes.");
        }
    }

    private Task CallAsync(string action, Func<CancellationToken, Task> request, CancellationToken cancellation, TimeSpan? maxSilence = null)
    {
        return CallAsync(action, RequestAsync, cancellation, maxSilence);

        async Task<bool> RequestAsync(CancellationToken token)
        {
            await request(token).ConfigureAwait(false);
            return true;
        }
    }

    private async Task<T> CallAsync<T>(
        string action, Func<CancellationToken, Task<T>> request, CancellationToken cancellation, TimeSpan? maxSilence = null)
    {
        try
        {
            return await Attempt.RunAsync(request, maxSilence ?? Attempt.CallTimeout, Time, cancellation).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not ObjectStoreException)
        {
            cancellation.ThrowIfCancellationRequested();

            // The SDK's exception is left out, because its text has the server's whole response.
            Exception last = failure is AggregateException all ? all.InnerExceptions[^1] : failure;
            (StoreFault fault, string reason) = Explain(last) ?? (StoreFault.Unavailable, Unreachable(last));
            throw Failure(fault, action, reason);
        }
    }

    private static string Unreachable(Exception failure)
    {
        string outer = Shortened(failure.Message);
        string inner = Shortened(failure.GetBaseException().Message);
        return $"{outer}{(outer.Contains(inner, StringComparison.Ordinal) ? "" : $": {inner}")}. {RemedyOf(failure.GetBaseException())}";
    }

    private static string RemedyOf(Exception cause)
    {
        bool isUntrusted = cause is AuthenticationException
            && (cause.Message.Contains("PartialChain", StringComparison.Ordinal) || cause.Message.Contains("UntrustedRoot", StringComparison.Ordinal));
        if (!isUntrusted)
        {
            return "Check the endpoint and the network.";
        }

        return OperatingSystem.IsLinux()
            ? "If the store's certificate is from a private authority, set the variable SSL_CERT_FILE to that authority's PEM file."
            : "If the store's certificate is from a private authority, add that authority to the system's trusted certificates.";
    }

    private ObjectStoreException Failure(StoreFault fault, string action, string reason)
    {
        string proxy = fault is StoreFault.Unavailable or StoreFault.AccessDenied ? ProxyAdvice() : "";
        return new ObjectStoreException(fault, $"Could not {action} in {Location}: {reason}{proxy}");
    }

    private string ProxyAdvice() => _socks is null
        ? ProxyRule.AdviceFor(_handler.LastUrl)
        : $" Requests go to the proxy socks5://{_socks.Host}:{_socks.Port}.";

    /// <summary>An object's version, and its <see cref="WriteIdName"/> if it has one.</summary>
    protected sealed record LastWrite(string Version, string? Id);
}
