using Barnabas.Memory;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tiering.Stores;

/// <summary>
/// A store in a directory that several processes share, with a file for each object. It waits for the directory only on threads
/// of its own, so a share that hangs delays nothing else. Thread-safe.
/// </summary>
internal sealed class DirectoryStore : IObjectStore
{
    private const int MaxThreads = 8;
    private const int CopyBytes = 1 << 20;

    /// <summary>Syncing as the upload goes keeps the last sync short, and lets a deadline see the share's real progress.</summary>
    private const int MaxUnsyncedBytes = 64 << 20;

    private static readonly TimeSpan LockBackoff = TimeSpan.FromMilliseconds(5);

    private readonly StoreDirectory _directory;
    private readonly StoreContext _context;
    private readonly DiskThreads _threads;

    public DirectoryStore(string root, StoreContext context)
    {
        _directory = new StoreDirectory(root, context);
        _context = context;
        _threads = new DiskThreads(context.Threads, "remote directory", static () => MaxThreads);
    }

    public string Location => _directory.Root;

    public async Task PutAsync(string key, ObjectContent content, CancellationToken cancellation)
    {
        string action = $"upload {key}";
        StoreDirectory.Upload upload = await RunAsync(action, () => _directory.BeginUpload(key), cancellation).ConfigureAwait(false);
        byte[] buffer = SharedArrays.Rent((int)Math.Min(CopyBytes, content.Length));
        try
        {
            for (long position = 0; position < content.Length; position += CopyBytes)
            {
                Memory<byte> piece = buffer.AsMemory(0, (int)Math.Min(CopyBytes, content.Length - position));
                bool sync = position > 0 && position % MaxUnsyncedBytes == 0;
                await content.ReadAsync(position, piece, cancellation).ConfigureAwait(false);
                await RunAsync(action, () => upload.Append(piece.Span, sync), cancellation).ConfigureAwait(false);
            }

            await RunAsync(action, upload.Commit, cancellation).ConfigureAwait(false);
        }
        finally
        {
            SharedArrays.Return(buffer);
            await RunAsync(action, upload.Dispose, CancellationToken.None).ConfigureAwait(false);
        }
    }

    /// <summary>Atomic against the other conditional writes of all processes.</summary>
    public async Task<bool> TryPutAsync(string key, ReadOnlyMemory<byte> content, string? expectedVersion, CancellationToken cancellation)
    {
        while (true)
        {
            bool? written = await RunAsync($"write {key}", () => _directory.TryReplace(key, content.Span, expectedVersion), cancellation)
                .ConfigureAwait(false);
            if (written is { } decided)
            {
                return decided;
            }

            await _context.Threads.Delay(LockBackoff, _context.Time, cancellation).ConfigureAwait(false);
        }
    }

    public Task<StoredObject?> GetAsync(string key, int maxBytes, CancellationToken cancellation) =>
        RunAsync($"read {key}", () => _directory.Get(key, maxBytes), cancellation);

    public Task<int> ReadAsync(string key, long position, Memory<byte> destination, CancellationToken cancellation) =>
        RunAsync($"read {key}", () => _directory.Read(key, position, destination.Span), cancellation);

    public Task<ObjectPage> ListAsync(string prefix, string? continuation, CancellationToken cancellation) =>
        RunAsync($"list '{prefix}'", () => _directory.List(prefix, continuation), cancellation);

    public Task DeleteAsync(string key, CancellationToken cancellation) => RunAsync($"delete {key}", () => _directory.Delete(key), cancellation);

    /// <summary>No file stays open between calls, and idle threads exit by themselves.</summary>
    public void Dispose()
    {
    }

    private Task<bool> RunAsync(string action, Action work, CancellationToken cancellation)
    {
        return RunAsync(action, Work, cancellation);

        bool Work()
        {
            work();
            return true;
        }
    }

    private Task<T> RunAsync<T>(string action, Func<T> work, CancellationToken cancellation) => _threads.Run(() =>
    {
        cancellation.ThrowIfCancellationRequested();
        try
        {
            return work();
        }
        catch (Exception failure) when (failure is UnauthorizedAccessException || failure.InnerException is UnauthorizedAccessException)
        {
            throw new ObjectStoreException(
                StoreFault.AccessDenied,
                $"Could not {action} in {Location}: {failure.Message} The user of every broker must be allowed to read and write there.",
                failure);
        }
        catch (IOException failure)
        {
            throw new ObjectStoreException(StoreFault.Unavailable, $"Could not {action} in {Location}: {failure.Message}", failure);
        }
    });
}
