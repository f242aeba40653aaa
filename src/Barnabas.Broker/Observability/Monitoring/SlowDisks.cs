using Barnabas.Broker.Checks;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Parts;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.History;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Storage.Management;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Monitoring;

/// <summary>
/// Shows how long writes wait for each disk: in metrics, the status and <c>barnabas why</c>. Names a disk that stays too
/// slow as a problem and in the log. Thread-safe.
/// </summary>
internal sealed partial class SlowDisks : BackgroundPart
{
    private const string LatencyFix =
        "Check with `iostat -x 1` whether other programs keep the disk busy, or use a disk with a lower latency: "
        + "see docs/operate/slow-writes.md.";

    private const string LimitFix =
        "Give the volume more operations a second (IOPS) or more throughput, or spread the partitions over more disks: "
        + "see docs/operate/slow-writes.md.";

    private readonly NodeContext _node;
    private readonly LogManager _logs;
    private readonly ILogger _logger;
    private readonly long _started;
    private readonly Lock _sampling = new();

    /// <summary>Ordered by path. Each sample replaces the array.</summary>
    private volatile Watched[] _disks;

    public SlowDisks(NodeContext node, DiskWatch watch, LogManager logs)
        : base(node.NewTasks(node.Logging.CreateLogger<SlowDisks>()))
    {
        _node = node;
        _logs = logs;
        _logger = node.Logging.CreateLogger<SlowDisks>();
        _started = node.Time.GetTimestamp();
        _disks =
        [
            .. watch.Directories.OrderBy(static activity => activity.Directory, StringComparer.Ordinal)
                .Select(activity => new Watched(activity, new FlushWindow(TotalsOf(activity)), SlowSinceMs: null)),
        ];
        node.History.FlushStatus = EventsOf;
        node.Checks.AddInstant("for slow disks", Check);
        Tasks.Every("sampling the flushes", TimeSpan.FromSeconds(FlushWindow.SliceSeconds), Sample);
    }

    private long NowMs => _node.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Totals instead of histograms, so that a flush costs the same whether or not metrics are exported.</summary>
    public override void DeclareMetrics(Instruments instruments)
    {
        Declare("syncs", "Syncs of files and directories on the disk of a directory.", static disk => disk.Syncs.Count);
        Declare(
            "sync.time.ms",
            "Milliseconds that syncs took. Divide by the syncs for the time of one.",
            static disk => (long)disk.Syncs.Sum.TotalMilliseconds);
        Declare(
            "flushes",
            "Flushes of logs that writes have waited for. Many flushes can share one sync.",
            static disk => disk.FlushWaits.Count);
        Declare(
            "flush.wait.ms",
            "Milliseconds from asking for a flush until it was done. Divide by the flushes for the wait of one.",
            static disk => (long)disk.FlushWaits.Sum.TotalMilliseconds);

        void Declare(string name, string description, Func<DiskActivity, long> total) => instruments.Totals(
            $"barnabas.log.directory.{name}",
            description,
            () => _disks.Select(disk => Instruments.Series(total(disk.Activity), "directory", disk.Activity.Directory)));
    }

    private static string AdviceFor(FlushFigures figures) => figures.Cause switch
    {
        WaitCause.Limit => $" The volume is at its limit, so syncs queue. {LimitFix}",
        WaitCause.Latency when figures.IsTooSlow => $" The disk is slow. {LatencyFix}",
        WaitCause.Latency => " The disk keeps up, and only a disk with a lower latency shortens the wait.",
        WaitCause.Other => " The disk is mostly idle, so the writes come in bursts, go to new partitions, or wait for the CPU.",
        _ => "",
    };

    private FlushFigures TotalsOf(DiskActivity disk) => new(
        _node.Time.GetElapsedTime(_started), disk.Syncs.Count, disk.Syncs.Sum, disk.FlushWaits.Count, disk.FlushWaits.Sum);

    /// <summary>Includes the time since the last sample.</summary>
    private FlushFigures LatestOf(Watched disk) => disk.Window.Until(TotalsOf(disk.Activity)).Latest;

    private IEnumerable<PartitionName> PartitionsOn(Watched disk) =>
        from log in _logs.Logs
        where log.Activity == disk.Activity
        select new PartitionName(log.TopicPartition.Topic, log.TopicPartition.Partition);

    private void Sample()
    {
        lock (_sampling)
        {
            _disks = Array.ConvertAll(_disks, Sample);
        }
    }

    private Watched Sample(Watched disk)
    {
        FlushWindow window = disk.Window.Until(TotalsOf(disk.Activity));
        long? sinceMs = disk.SlowSinceMs;
        if (window.Problem is { } figures && sinceMs is null)
        {
            sinceMs = NowMs - (long)window.SlowFor.TotalMilliseconds;
            LogSlow(disk.Activity.Directory, figures.Describe() + AdviceFor(figures));
        }
        else if (window.Problem is null && sinceMs is not null)
        {
            sinceMs = null;
            LogRecovered(disk.Activity.Directory);
        }

        return new Watched(disk.Activity, window, sinceMs);
    }

    private void Check(Inspection inspection)
    {
        foreach (Watched disk in _disks)
        {
            FlushFigures latest = LatestOf(disk);
            inspection.Figures.Disks.Add(new StatusReply.DiskFigures
            {
                Path = disk.Activity.Directory,
                SyncsPerSecond = latest.SyncsPerSecond,
                SyncMs = latest.SyncMs ?? -1,
                WaitMs = latest.WaitMs ?? -1,
            });
            if (disk.Window.Problem is { } figures)
            {
                inspection.Report(ProblemOf(disk, figures));
            }
        }
    }

    private Problem ProblemOf(Watched disk, FlushFigures figures)
    {
        string subject = $"The disk of {disk.Activity.Directory} on node {_node.Id}";
        Problem problem = figures.Cause == WaitCause.Limit
            ? ProblemKind.DiskSlow.Of($"{subject} is at its limit, so writes wait.", LimitFix)
            : ProblemKind.DiskSlow.Of($"{subject} is slow, so writes wait.", LatencyFix);
        return problem with
        {
            Nodes = [_node.Id],
            Partitions = [.. PartitionsOn(disk)],
            Details = [figures.Describe()],
            SinceMs = disk.SlowSinceMs,

            // For the tools of a release that does not know the code.
            AllowsRestarts = true,
        };
    }

    /// <summary>Describes every disk or, for a topic, the disks that its writes wait for.</summary>
    private IEnumerable<HistoryEvent> EventsOf(HistoryQuery query)
    {
        foreach (Watched disk in _disks)
        {
            FlushFigures latest = LatestOf(disk);
            if (query.Kind == HistoryKind.Disks || (latest.WaitsForDisk && PartitionsOn(disk).Any(IsAsked)))
            {
                string text = $"the disk of {disk.Activity.Directory}: {latest.Describe()}{AdviceFor(latest)}";
                var line = new HistoryEvent(NowMs, _node.Id, HistoryText.Printable(text));
                yield return query.Kind == HistoryKind.Disks ? line : line with { Topic = query.Name, Partition = query.Partition };
            }
        }

        bool IsAsked(PartitionName id) => id.Topic == query.Name && (query.Partition < 0 || id.Index == query.Partition);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The disk of {Directory} delays writes. {Explanation}")]
    private partial void LogSlow(string directory, string explanation);

    [LoggerMessage(Level = LogLevel.Information, Message = "The disk of {Directory} no longer delays writes")]
    private partial void LogRecovered(string directory);

    private sealed record Watched(DiskActivity Activity, FlushWindow Window, long? SlowSinceMs);
}
