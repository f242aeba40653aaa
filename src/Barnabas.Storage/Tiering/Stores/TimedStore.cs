using Barnabas.Memory;
using Barnabas.Threading;

namespace Barnabas.Storage.Tiering.Stores;

/// <summary>
/// Gives every call to another store a deadline. A call returns at its deadline or when it is cancelled, even if that store goes
/// on. The abandoned call then neither writes to the caller's memory nor uploads what it reads from there. Only
/// <see cref="ReadInPlaceAsync"/> lacks that promise. Owns the other store. Thread-safe.
/// </summary>
internal sealed class TimedStore(IObjectStore inner, Threads threads, TimeProvider time) : IObjectStore
{
    /// <summary>For a call that transfers little.</summary>
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(30);

    /// <summary>How long a store behind HTTP waits on a silent connection before it repeats such a call.</summary>
    public static readonly TimeSpan FirstAttemptTimeout = TimeSpan.FromSeconds(10);

    /// <summary>How long an upload may go without reading or sending content. Its total time has no limit.</summary>
    public static readonly TimeSpan UploadTimeout = TimeSpan.FromMinutes(2);

    /// <summary>How much memory abandoned calls may hold before new calls fail at once.</summary>
    public const long MaxAbandonedBytes = 64 << 20;

    private const int BytesOfCall = 16 << 10;
    private const int MinBytesPerSecond = 256 << 10;
    private const int MaxBytesWaitedFor = 64 << 20;

    private long _abandonedBytes;

    public string Location => inner.Location;

    /// <summary>Added to the deadline of a call, for a store that may spend this time on an attempt that it gives up.</summary>
    public TimeSpan ExtraTime { get; init; }

    public async Task PutAsync(string key, ObjectContent content, CancellationToken cancellation)
    {
        using var deadline = new Deadline(threads, time, UploadTimeout);
        var watched = new WatchedContent(content, deadline);
        await CallAsync($"upload {key}", deadline, 0, token => Done(inner.PutAsync(key, watched, token)), cancellation).ConfigureAwait(false);
    }

    public Task<bool> TryPutAsync(string key, ReadOnlyMemory<byte> content, string? expectedVersion, CancellationToken cancellation)
    {
        byte[] copy = content.ToArray();
        return CallAsync($"write {key}", copy.Length, token => inner.TryPutAsync(key, copy, expectedVersion, token), cancellation);
    }

    public async Task<StoredObject?> GetAsync(string key, int maxBytes, CancellationToken cancellation)
    {
        using var deadline = new Deadline(threads, time, TimeoutFor(maxBytes));
        return await CallAsync($"read {key}", deadline, 0, token => inner.GetAsync(key, maxBytes, token), cancellation).ConfigureAwait(false);
    }

    public async Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation)
    {
        ThrowIfStuck($"read {key}");
        byte[] array = SharedArrays.Rent(destination.Length);
        Memory<byte> buffer = array.AsMemory(0, destination.Length);

        // After a failure the array does not go back to the pool, because the other store may still write to it.
        int read = await CallAsync($"read {key}", array.Length, token => inner.ReadAsync(key, position, buffer, token), cancellation)
            .ConfigureAwait(false);
        buffer[..read].CopyTo(destination);
        SharedArrays.Return(array);
        return read;
    }

    public Task<int> ReadInPlaceAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation) =>
        CallAsync($"read {key}", destination.Length, token => inner.ReadAsync(key, position, destination, token), cancellation);

    public Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation) =>
        CallAsync($"list '{prefix}'", 0, token => inner.ListAsync(prefix, continuation, token), cancellation);

    public Task DeleteAsync(string key, CancellationToken cancellation) =>
        CallAsync($"delete {key}", 0, token => Done(inner.DeleteAsync(key, token)), cancellation);

    public Task AbortUploadsAsync(string prefix, Func<string, DateTimeOffset?, bool> isAbandoned, CancellationToken cancellation) =>
        CallAsync("abort interrupted uploads", 0, token => Done(inner.AbortUploadsAsync(prefix, isAbandoned, token)), cancellation);

    public void Dispose() => inner.Dispose();

    private TimeSpan TimeoutFor(int bytes) =>
        CallTimeout + ExtraTime + TimeSpan.FromSeconds(Math.Min(bytes, MaxBytesWaitedFor) / MinBytesPerSecond);

    private static async Task<bool> Done(Task task)
    {
        await task.ConfigureAwait(false);
        return true;
    }

    private async Task<T> CallAsync<T>(string action, int bytes, Func<CancellationToken, Task<T>> start, CancellationToken cancellation)
    {
        using var deadline = new Deadline(threads, time, TimeoutFor(bytes));
        return await CallAsync(action, deadline, bytes, start, cancellation).ConfigureAwait(false);
    }

    private async Task<T> CallAsync<T>(
        string action, Deadline deadline, int bytes, Func<CancellationToken, Task<T>> start, CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        ThrowIfStuck(action);

        // Not disposed, because an abandoned call still uses its token.
        var abandon = new CancellationTokenSource();
        Task<T> call = start(abandon.Token);
        if (!call.IsCompleted)
        {
            WhenEnded(threads.Share(call), deadline.End);
            using CancellationTokenRegistration registration = cancellation.Register(deadline.End);
            await deadline.Ended.ConfigureAwait(false);
        }

        if (call.IsCompleted && !deadline.HasRefusedContent)
        {
            return await call.ConfigureAwait(false);
        }

        Interlocked.Add(ref _abandonedBytes, BytesOfCall + bytes);
        WhenEnded(threads.Share(call), () => Interlocked.Add(ref _abandonedBytes, -(BytesOfCall + bytes)));
        abandon.Cancel();
        cancellation.ThrowIfCancellationRequested();
        throw new ObjectStoreException(
            StoreFault.Unavailable,
            $"Could not {action} in {Location}: the store did not respond for {deadline.Timeout.TotalSeconds:0} s. Check that it is running and reachable.");
    }

    private static void WhenEnded(Task call, Action action)
    {
        if (call.IsCompleted)
        {
            Run();
        }
        else
        {
            call.ConfigureAwait(false).GetAwaiter().OnCompleted(Run);
        }

        void Run()
        {
            // The caller gets this failure, or has got the timeout instead.
            _ = call.Exception;
            action();
        }
    }

    private void ThrowIfStuck(string action)
    {
        if (Volatile.Read(ref _abandonedBytes) >= MaxAbandonedBytes)
        {
            throw new ObjectStoreException(
                StoreFault.Unavailable, $"Could not {action} in {Location}: earlier calls still hang. Check that the store is running and reachable.");
        }
    }

    /// <summary>The end of one call's wait. Its clock stands still while the store waits for content, its turn or a commit.</summary>
    private sealed class Deadline : IDisposable
    {
        private readonly Lock _lock = new();
        private readonly Completion _ended;
        private readonly ITimer _timer;
        private int _pauses;
        private bool _isOver;
        private volatile bool _hasRefusedContent;

        public Deadline(Threads threads, TimeProvider time, TimeSpan timeout)
        {
            Timeout = timeout;
            _ended = new Completion(threads);
            _timer = time.CreateTimer(_ => End(), null, timeout, Never);
        }

        public TimeSpan Timeout { get; }

        public Task Ended => _ended.Task;

        /// <summary>If true, the call has failed only because it was abandoned.</summary>
        public bool HasRefusedContent => _hasRefusedContent;

        private static TimeSpan Never => System.Threading.Timeout.InfiniteTimeSpan;

        public void End()
        {
            lock (_lock)
            {
                _isOver = true;
            }

            _ended.Complete();
        }

        /// <summary>Begins a pause with 1, ends one with -1, or only restarts the clock. Returns false if it is too late.</summary>
        public bool TryRestart(int pauses)
        {
            lock (_lock)
            {
                if (_isOver)
                {
                    return false;
                }

                _pauses += pauses;
                _timer.Change(_pauses > 0 ? Never : Timeout, Never);
                return true;
            }
        }

        public void CountReads(int change)
        {
            if (!TryRestart(change))
            {
                _hasRefusedContent = true;
                throw new OperationCanceledException("The upload was abandoned.");
            }
        }

        public void Dispose()
        {
            lock (_lock)
            {
                _isOver = true;
            }

            _timer.Dispose();
        }
    }

    /// <summary>A read that ends after the call has returned fails, because the caller may have reused the content by then.</summary>
    private sealed class WatchedContent(ObjectContent content, Deadline deadline) : ObjectContent
    {
        public override long Length { get; } = content.Length;

        public override void OnProgress() => deadline.TryRestart(0);

        public override async Task WithoutDeadlineAsync(Func<Task> wait)
        {
            deadline.TryRestart(1);
            try
            {
                await wait().ConfigureAwait(false);
            }
            finally
            {
                deadline.TryRestart(-1);
            }
        }

        public override async ValueTask ReadAsync(long position, Memory<byte> destination, CancellationToken cancellation)
        {
            deadline.CountReads(1);
            try
            {
                await content.ReadAsync(position, destination, cancellation).ConfigureAwait(false);
            }
            finally
            {
                deadline.CountReads(-1);
            }
        }
    }
}
