using System.Globalization;
using Barnabas.Storage.Disk;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Storage.Tiering.Cache;

/// <summary>
/// The files of the cache. One thread of its own changes them, in the order of the calls, so a disk that hangs stops nothing
/// else. After any failure the cache goes without files for a while. Nothing is synced. Thread-safe.
/// </summary>
internal sealed partial class CacheFiles(RemoteCacheOptions options, Threads threads, TimeProvider time, ILogger logger)
{
    /// <summary>
    /// The only directory beside the partitions' that Apache Kafka and our earlier releases accept in a log directory.
    /// </summary>
    public const string DirectoryName = "remote-log-index-cache";

    /// <summary>
    /// Apache Kafka deletes the files with this ending. With any other unknown name, its broker would not start.
    /// </summary>
    public const string Suffix = ".tmp";

    public static readonly TimeSpan FailureBackoff = TimeSpan.FromSeconds(30);

    /// <summary>The files take at most one part in this many of the space that is free without them, beyond a margin.</summary>
    private const int PartOfFreeSpace = 4;
    private const long MaxMargin = 1L << 30;
    private const int MarginPartOfVolume = 10;

    /// <summary>Every log directory that is in use has this file.</summary>
    private const string IdentityFile = "meta.properties";

    private readonly Action<Action> _post = threads.Pool("remote cache", static () => 1);
    private readonly Lock _gate = new();
    private long _limit;
    private long? _failedAt;
    private int _directory;

    // Only for the thread of the files.
    private long _bytes;
    private long _lastNumber;

    /// <summary>How many bytes the files may take, as of the last <see cref="Measure"/>.</summary>
    public long Limit => Volatile.Read(ref _limit);

    private string LogDirectory => options.LogDirectories[Volatile.Read(ref _directory)];

    /// <summary>Deletes what earlier runs have left in any log directory.</summary>
    public void Clear()
    {
        foreach (string logDirectory in options.LogDirectories)
        {
            string directory = Path.Combine(logDirectory, DirectoryName);
            _post(() => TryDelete(directory, () =>
            {
                foreach (string name in options.Disk.DirectoryExists(directory) ? options.Disk.Files(directory) : [])
                {
                    options.Disk.DeleteFile(Path.Combine(directory, name));
                }
            }));
        }
    }

    /// <summary>Derives <see cref="Limit"/> from the free space.</summary>
    public void Measure(Action done) => _post(() =>
    {
        Guarded(() =>
        {
            if (options.LogDirectories.Count > 0 && options.MaxBytes > 0 && !IsBackingOff())
            {
                (long total, long usable) = options.Disk.SpaceOrPlenty(LogDirectory);
                long spare = usable - Math.Min(MaxMargin, total / MarginPartOfVolume);
                long limit = Math.Clamp((spare / PartOfFreeSpace) + (_bytes / PartOfFreeSpace), 0, options.MaxBytes);
                lock (_gate)
                {
                    _limit = IsBackingOff() ? 0 : limit;
                }
            }
        });
        done();
    });

    /// <summary>Passes the new file to <paramref name="done"/>, or null after a failure.</summary>
    public void Write(ReadOnlyMemory<byte> bytes, Action<CacheFile?> done) => _post(() =>
    {
        CacheFile? file = null;
        Guarded(() => file = Create(bytes.Span));
        done(file);
    });

    public void Delete(CacheFile file) => _post(() => DeleteNow(file));

    /// <summary>Completes when everything that was requested before has been done.</summary>
    public Task DrainAsync()
    {
        var drained = new Completion(threads);
        _post(drained.Complete);
        return drained.Task;
    }

    /// <summary>Takes no more files for <see cref="FailureBackoff"/>, and then tries the next log directory.</summary>
    public void Fail(Exception failure)
    {
        string directory;
        lock (_gate)
        {
            if (IsBackingOff())
            {
                return;
            }

            directory = LogDirectory;
            _failedAt = time.GetTimestamp();
            _limit = 0;
            _directory = (_directory + 1) % options.LogDirectories.Count;
        }

        LogFailed(logger, directory, failure.Message, FailureBackoff.TotalSeconds);
    }

    private bool IsBackingOff()
    {
        lock (_gate)
        {
            return _failedAt is { } failed && time.GetElapsedTime(failed) < FailureBackoff;
        }
    }

    private CacheFile Create(ReadOnlySpan<byte> bytes)
    {
        string logDirectory = LogDirectory;
        string directory = Path.Combine(logDirectory, DirectoryName);

        // A mount point without its disk must stay empty, or the next start would take it for a directory with data.
        if (!options.Disk.FileExists(Path.Combine(logDirectory, IdentityFile)))
        {
            throw new FileNotFoundException($"It has no {IdentityFile}, so its disk may not be mounted.");
        }

        if (!options.Disk.DirectoryExists(directory))
        {
            options.Disk.CreateDirectory(directory);
        }

        string path = Path.Combine(directory, string.Create(CultureInfo.InvariantCulture, $"chunk{++_lastNumber}{Suffix}"));
        var file = new CacheFile(path, options.Disk.Open(path, create: true), bytes.Length);
        _bytes += file.Length;
        try
        {
            file.Content.Write(bytes, 0);
            return file;
        }
        catch
        {
            DeleteNow(file);
            throw;
        }
    }

    private void DeleteNow(CacheFile file)
    {
        _bytes -= file.Length;
        TryDelete(file.Path, () =>
        {
            file.Content.Dispose();
            options.Disk.DeleteFile(file.Path);
        });
    }

    private void TryDelete(string path, Action delete)
    {
        try
        {
            delete();
        }
        catch (Exception failure)
        {
            LogNotDeleted(logger, path, failure.Message);
        }
    }

    private void Guarded(Action work)
    {
        try
        {
            work();
        }
        catch (Exception failure)
        {
            Fail(failure);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The cache of remote segments cannot use {Directory}: {Reason} Remote reads go on through memory, "
            + "and the cache tries files again in {Seconds} s")]
    private static partial void LogFailed(ILogger logger, string directory, string reason, double seconds);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The cache of remote segments cannot delete {Path}: {Reason} You can delete it; the next start tries again")]
    private static partial void LogNotDeleted(ILogger logger, string path, string reason);
}
