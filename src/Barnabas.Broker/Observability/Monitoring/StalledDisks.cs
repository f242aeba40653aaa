using System.Collections.Concurrent;
using Barnabas.Broker.Checks;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Parts;
using Barnabas.Metadata.Status;
using Barnabas.Protocol.History;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Storage.Management;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Monitoring;

/// <summary>Samples the calls to the disks once a second, and names a disk that does not answer: in the log, a metric, health and the history. Thread-safe.</summary>
internal sealed partial class StalledDisks : BackgroundPart
{
    /// <summary>A busy disk may take a second or two for a flush.</summary>
    private const int ReportedAfterSeconds = 3;

    private const int WarningIntervalSeconds = 60;

    private static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(1);

    private readonly NodeContext _node;
    private readonly DiskWatch _watch;
    private readonly LogManager _logs;
    private readonly ILogger _logger;
    private readonly Lock _sampling = new();

    /// <summary>The current or last stall of each directory that has had one.</summary>
    private readonly ConcurrentDictionary<DiskActivity, Episode> _episodes = [];

    public StalledDisks(NodeContext node, DiskWatch watch, LogManager logs)
        : base(node.NewTasks(node.Logging.CreateLogger<StalledDisks>()))
    {
        _node = node;
        _watch = watch;
        _logs = logs;
        _logger = node.Logging.CreateLogger<StalledDisks>();
        node.History.DiskStatus = EventsOf;
        node.Checks.AddInstant("for stalled disks", Check);
        Tasks.Every("checking the disks for stalls", SampleInterval, Sample);
    }

    /// <summary>Names the disks that do not answer, or null if all do.</summary>
    public string? Description
    {
        get
        {
            string[] stalled = [.. _watch.Directories.Select(Describe).OfType<string>()];
            return stalled.Length > 0 ? string.Join("; ", stalled) : null;
        }
    }

    /// <summary>Whether reads or writes hang in any directory, even if that is not reported yet.</summary>
    public bool IsAnyStalled => _watch.Directories.Any(static activity => activity.IsStalled);

    /// <summary>Whether the node has no log directory left that can be written.</summary>
    public bool StopAllWrites => _logs.Directories.Where(static directory => directory.IsOnline)
        .Select(directory => _watch.Of(directory.DirectoryPath))
        .All(static activity => activity.WritesHang && StallOf(activity) is not null);

    public override void DeclareMetrics(Instruments instruments) => instruments.Gauges(
        "barnabas.log.directory.stalled.seconds",
        "How long a call to the disk of a directory has not returned; 0 below 3 seconds.",
        () => _watch.Directories.Select(static activity => Instruments.Series(StallOf(activity)?.Seconds ?? 0, "directory", activity.Directory)));

    private static DiskStall? StallOf(DiskActivity activity) => activity.Stall is { Seconds: >= ReportedAfterSeconds } stall ? stall : null;

    /// <summary>Leaves out the file, whose path names a topic: anybody may ask for the node's health.</summary>
    private static string? Describe(DiskActivity activity) => StallOf(activity) is { } stall ? Describe(activity, stall) : null;

    private static string Describe(DiskActivity activity, DiskStall stall) =>
        $"the disk of {activity.Directory} is stalled: a call to it has not returned for {stall.Seconds} s";

    private void Check(Inspection inspection)
    {
        foreach (var activity in _watch.Directories)
        {
            if (StallOf(activity) is not { } stall)
            {
                continue;
            }

            Problem problem = ProblemKind.DiskStalled.Of(
                $"The disk of {activity.Directory} on node {_node.Id} does not respond.",
                "Check whether the file system is frozen, and look for errors of the device with `dmesg`.");
            var partitions = from log in _logs.Logs
                             where log.Activity == activity
                             select new PartitionName(log.TopicPartition.Topic, log.TopicPartition.Partition);
            long sinceMs = inspection.NowMs - (stall.Seconds * 1000L);
            inspection.Report(problem with { Nodes = [_node.Id], Partitions = [.. partitions], SinceMs = sinceMs });
        }
    }

    private void Sample()
    {
        // A tick that is late may overlap with the next, and two samples at once would make every call overdue.
        if (!_sampling.TryEnter())
        {
            return;
        }

        try
        {
            foreach (var activity in _watch.Directories)
            {
                activity.Sample();
                Report(activity);
            }

            if (_watch.Directories.Any(static activity => activity.IsOverdue))
            {
                _node.DiskThreads.StartSpares();
            }
        }
        finally
        {
            _sampling.Exit();
        }
    }

    private void Report(DiskActivity activity)
    {
        var known = _episodes.GetValueOrDefault(activity);
        if (StallOf(activity) is { } stall)
        {
            int samples = known is { EndedMs: null } ? known.Samples : 0;
            _episodes[activity] = new Episode(stall, samples + 1, EndedMs: null);
            if (samples % WarningIntervalSeconds == 0)
            {
                LogStalled(activity.Directory, stall);
            }
        }
        else if (known is { EndedMs: null })
        {
            _episodes[activity] = known with { EndedMs = _node.Time.GetUtcNow().ToUnixTimeMilliseconds() };
            LogRecovered(activity.Directory, known.Seconds);
        }
    }

    /// <summary>Made for each query, because an event for each of thousands of partitions would push their other events out of the history.</summary>
    private IEnumerable<HistoryEvent> EventsOf(HistoryQuery query)
    {
        var logs = _episodes.IsEmpty ? [] : _logs.Logs;
        foreach (var log in logs)
        {
            var id = log.TopicPartition;
            if (id.Topic == query.Name && (query.Partition < 0 || id.Partition == query.Partition) && _episodes.TryGetValue(log.Activity, out var episode))
            {
                string text = episode.EndedMs is null
                    ? Describe(log.Activity, episode.Stall)
                    : $"the disk of {log.Activity.Directory} answers again after about {episode.Seconds} s";
                long timestamp = episode.EndedMs ?? _node.Time.GetUtcNow().ToUnixTimeMilliseconds();
                yield return new HistoryEvent(timestamp, _node.Id, HistoryText.Printable(text)) { Topic = id.Topic, Partition = id.Partition };
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The disk of {Directory} is stalled: {Stall}. Its partitions wait, and continue when the disk responds. "
            + "Check whether the file system is frozen, "
            + "and look for errors of the device in the kernel's log")]
    private partial void LogStalled(string directory, DiskStall stall);

    [LoggerMessage(Level = LogLevel.Information, Message = "The disk of {Directory} answers again after about {Seconds} s")]
    private partial void LogRecovered(string directory, int seconds);

    private sealed record Episode(DiskStall Stall, int Samples, long? EndedMs)
    {
        public int Seconds => Samples + ReportedAfterSeconds;
    }
}
