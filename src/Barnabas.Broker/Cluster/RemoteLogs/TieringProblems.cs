using System.Collections.Concurrent;
using Barnabas.Broker.History;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.RemoteLogs;

/// <summary>The work of tiered storage that can fail by itself.</summary>
internal enum TieringWork
{
    Setup,
    Metadata,
    Upload,
    Deletion,
    Recovery,
    CatchUp,
    Sweep,
    Audit,
    Trimming,
    SwitchOff,
    Backup,
    Points,
    BackupSweep,
    Read,
}

/// <summary>
/// Collects the failures of tiered storage for the log, the metrics, the health check and the history. A dead store fails in every
/// partition, so each kind of work is logged once a minute. Thread-safe.
/// </summary>
internal sealed partial class TieringProblems(NodeHistory history, TimeProvider time, ILogger logger)
{
    /// <summary>Nothing says that reads work again, so their failures count for this long.</summary>
    private static readonly TimeSpan ReadFailureLasts = TimeSpan.FromMinutes(1);

    private readonly OnceAMinute[] _warnings = [.. Enum.GetValues<TieringWork>().Select(_ => new OnceAMinute(time))];
    private readonly OnceAMinute _skips = new(time);
    private readonly long[] _failures = new long[Enum.GetValues<TieringWork>().Length];
    private readonly ConcurrentDictionary<(TieringWork Work, RemotePartition? Partition), Problem> _current = new();

    /// <summary>Says what fails, or null. It names neither topics nor the store, because anybody may ask for the node's health.</summary>
    public string? Summary
    {
        get
        {
            string[] kinds = [.. Current().Select(static entry => $"{NameOf(entry.Key.Work)} fails ({NameOf(entry.Value.Fault)})").Distinct().Order()];
            return kinds.Length == 0 ? null : $"in tiered storage, {string.Join(" and ", kinds)}";
        }
    }

    public long FailuresOf(TieringWork work) => Interlocked.Read(ref _failures[(int)work]);

    /// <summary>Describes what fails now for a partition, or for all.</summary>
    public IEnumerable<string> Of(RemotePartition partition) => Current()
        .Where(entry => entry.Key.Partition is null || entry.Key.Partition == partition)
        .Select(static entry => $"{NameOf(entry.Key.Work)} fails: {entry.Value.Message}")
        .Order(StringComparer.Ordinal);

    /// <summary>Describes the present failures of some kinds of work, one sentence for each kind.</summary>
    public string[] Describe(params TieringWork[] kinds) =>
    [
        .. Current().Where(entry => kinds.Contains(entry.Key.Work))
            .DistinctBy(static entry => entry.Key.Work)
            .Select(static entry => $"Error while {NameOf(entry.Key.Work)}: {entry.Value.Message}"),
    ];

    /// <summary>Records a failure of a partition or, with null, of the whole broker.</summary>
    public void OnFailed(TieringWork work, RemotePartition? partition, Exception failure)
    {
        Interlocked.Increment(ref _failures[(int)work]);
        _current[(work, partition)] = new Problem((failure as ObjectStoreException)?.Fault, failure.Message, time.GetTimestamp());
        if (_warnings[(int)work].TryPass())
        {
            // Only an unexpected exception needs its stack.
            LogFailed(failure is ObjectStoreException ? null : failure, NameOf(work), partition is null ? "" : $" for {partition}", failure.Message);
        }
    }

    public void OnSucceeded(TieringWork work, RemotePartition? partition)
    {
        if (_current.TryRemove((work, partition), out _) && !_current.Keys.Any(key => key.Work == work))
        {
            LogRecovered(NameOf(work));
        }
    }

    /// <summary>Called when this broker no longer leads a partition.</summary>
    public void Forget(RemotePartition partition)
    {
        Forget(TieringWork.Upload, partition);
        Forget(TieringWork.Deletion, partition);
        Forget(TieringWork.Recovery, partition);
    }

    public void Forget(TieringWork work, RemotePartition? partition) => _current.TryRemove((work, partition), out _);

    public void OnReadFailed(RemotePartition partition, Exception failure)
    {
        OnFailed(TieringWork.Read, partition, failure);
        history.Add(new TopicPartition(partition.Topic, partition.Partition), $"could not read remote records: {failure.Message}", nameof(OnReadFailed));
    }

    public void OnSkipped(string partition, long offset, Exception failure)
    {
        Interlocked.Increment(ref _failures[(int)TieringWork.Metadata]);
        if (_skips.TryPass())
        {
            LogSkipped(partition, offset, failure.Message);
        }
    }

    private static string NameOf(TieringWork work) => work switch
    {
        TieringWork.Setup => "using the store",
        TieringWork.Metadata => "reading the list of segments",
        TieringWork.Upload => "uploading",
        TieringWork.Deletion => "deleting",
        TieringWork.Recovery => "looking for missing segments",
        TieringWork.CatchUp => "catching up with the store",
        TieringWork.Sweep => "sweeping",
        TieringWork.Audit => "comparing the store with the list of segments",
        TieringWork.Trimming => "trimming the list of segments",
        TieringWork.SwitchOff => "switching it off",
        TieringWork.Backup => "backing up for barnabas restore",
        TieringWork.Points => "making a consistent restore point",
        TieringWork.BackupSweep => "sweeping the backup",
        _ => "reading",
    };

    private static string NameOf(StoreFault? fault) => fault switch
    {
        StoreFault.Unavailable => "unavailable",
        StoreFault.AccessDenied => "access denied",
        StoreFault.NoSuchBucket => "no such bucket",
        StoreFault.NoSuchObject => "missing data",
        StoreFault.Unreadable => "unreadable data",
        StoreFault.WrongStore => "not the cluster's store",
        _ => "see the log",
    };

    private IEnumerable<KeyValuePair<(TieringWork Work, RemotePartition? Partition), Problem>> Current()
    {
        foreach (var entry in _current)
        {
            if (entry.Key.Work == TieringWork.Read && time.GetElapsedTime(entry.Value.Timestamp) > ReadFailureLasts)
            {
                _current.TryRemove(entry);
            }
            else
            {
                yield return entry;
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Tiered storage: {Work} fails{Partition}, and will be retried. {Reason}")]
    private partial void LogFailed(Exception? failure, string work, string partition, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Tiered storage: {Work} works again")]
    private partial void LogRecovered(string work);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Tiered storage: the record at offset {Offset} of {Partition} is ignored. {Reason} A leader that misses a segment looks for it in the store")]
    private partial void LogSkipped(string partition, long offset, string reason);

    private sealed record Problem(StoreFault? Fault, string Message, long Timestamp);
}
