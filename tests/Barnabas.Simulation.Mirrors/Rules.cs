using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Records;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Copying;

namespace Barnabas.Simulation.Mirrors;

/// <summary>Judges every change that a command makes to the destination, by what clients really wrote. One for each direction.</summary>
internal sealed class Rules(World world, List<Entry> entries, ModelCluster source, ModelCluster destination)
{
    private readonly Dictionary<TopicPartition, long> _countedEnds = [];

    /// <summary>The partitions that any run has ever reported as held, which the groups do not wait for.</summary>
    private readonly HashSet<TopicPartition> _held = [];

    public World World => world;

    public ModelCluster Source => source;

    public ModelCluster Destination => destination;

    /// <summary>All records, by serial.</summary>
    public List<Entry> Entries => entries;

    /// <summary>Whether a cluster has lost records, or both were written to. Then holds are justified, and positions may be ahead.</summary>
    public bool IsDisturbed { get; set; }

    /// <summary>The logs that the main cluster had before a failback.</summary>
    public HashSet<ModelLog> Originals { get; } = [.. destination.Logs.Select(static one => one.Log)];

    /// <summary>Returns the records of a batch that is being appended to a copy.</summary>
    public Entry[] OnAppend(TopicPartition partition, ModelLog log, BatchRecords batch)
    {
        RecordBatchHeader header = batch.Header;
        world.Require(header.BaseOffset >= log.End, $"{partition} gets offset {header.BaseOffset} twice");
        world.Require(!header.HasProducerId && !header.Attributes.IsTransactional, $"{partition} gets a producer");
        if (header.Attributes.IsControl)
        {
            // Otherwise only aborted records, and those that compaction removed, lie before a marker.
            bool skips = log.End > 0 && !IsDisturbed && FindSkipped(partition, log, header.BaseOffset + 1) is not null;
            world.Require(!skips || _countedEnds.GetValueOrDefault(partition) > header.BaseOffset, $"{partition} skips records without counting them");
            return [];
        }

        List<Entry> copied = [];
        foreach (Record record in batch)
        {
            Entry entry = entries[(int)record.Timestamp];
            world.Require(entry.Offset == record.Offset, $"{partition} gets {entry} at offset {record.Offset}");
            world.Require(entry.IsCommitted, $"{partition} gets {entry}, which is not committed");
            entry.IsCopied = true;
            copied.Add(entry);
        }

        // A log that rejoin has kept may end with its own aborted records, which its source never had.
        Entry? last = log.Tip?.History().FirstOrDefault(static entry => entry.IsCommitted);

        // An original keeps its records below the source's start, which nothing can compare.
        long start = Math.Max(log.Start, Originals.Contains(log) ? source.Find(partition)!.Start : 0);
        bool continues = last is not { IsSaved: false } || last.Offset < start || copied[0].Follows(last);
        world.Require(continues, $"{partition} gets {copied[0]} after {last}, of another history");
        world.Require(log.End == 0 || IsDisturbed || FindSkipped(partition, log, copied[0].Offset) is null, $"{partition} skips records before {copied[0]}");
        return [.. copied];
    }

    public void OnConfigure(string name, ModelTopic topic, IReadOnlyDictionary<string, string> settings)
    {
        MirrorSetting? mark = settings.TryGetValue(MirrorSetting.Key, out string? text) ? MirrorSetting.Parse(text) : null;
        world.Require(
            settings.GetValueOrDefault("retention.ms") != Workload.ShortRetention || text is not null
                || topic.Mirror?.SourceTopic == source.Topics[name].Id,
            $"{name} gets the retention of another topic");

        // A run that starts before rejoin adopts a topic that was never written. Such a topic has no history to keep.
        if (topic.Mirror is null && mark is { IsOriginal: false, SourceCluster: not TopicPlan.Rejoining }
            && topic.Logs.All(static log => log.End == 0))
        {
            Originals.ExceptWith(topic.Logs);
        }
    }

    public void OnDeleteRecords(TopicPartition partition, ModelLog log, long before)
    {
        world.Require(!Originals.Contains(log), $"{partition} of the main cluster loses its history");
        Entry? erased = log.Committed.FirstOrDefault(entry => entry.Offset < before && !entry.HasExpired && !entry.IsSaved);
        world.Require(erased is null, $"{partition} loses {erased}, which its source never deleted");
    }

    public void OnDeleteTopic(string name, ModelTopic topic)
    {
        foreach (var (index, log) in topic.Logs.Index())
        {
            // The source may have removed a record since the comparison, but only by its own retention or compaction.
            HashSet<Entry> known = [.. source.Find(new TopicPartition(name, index))?.Tip?.History() ?? []];
            Entry? erased = log.Committed.FirstOrDefault(entry => !entry.IsSaved && !known.Contains(entry));
            world.Require(erased is null, $"{name}-{index} is deleted with {erased}, which is neither saved nor in the source");
        }
    }

    public void OnCommit(string group, TopicPartition partition, GroupOffset offset)
    {
        if (IsDisturbed)
        {
            return;
        }

        world.Require(offset.Offset <= destination.Find(partition)!.End, $"{group} is beyond the end of {partition}");
        if (group == Workload.Service && !_held.Contains(Workload.Output))
        {
            long outputEnd = long.Parse(offset.Metadata, System.Globalization.CultureInfo.InvariantCulture);
            world.Require(destination.Find(Workload.Output)?.End >= outputEnd, $"{group} is ahead of its output, which ends at {outputEnd}");
        }
    }

    public void OnProgress(TopicPartition partition, MirrorProgress progress)
    {
        _countedEnds[partition] = Math.Max(progress.MissedEnd, _countedEnds.GetValueOrDefault(partition));
        if (progress.LastingHold is { } hold)
        {
            _held.Add(partition);
            bool hasMissed = source.Find(partition)?.Tip?.History().Any(static entry => entry is { IsPurged: true, IsCopied: false }) == true;
            world.Require(IsDisturbed || (hasMissed && hold.Contains("tombstone")), $"{partition} is held without cause: {hold}");
            source.Find(partition)?.KeepsEvidence = false;
        }

        if (!IsDisturbed && progress.WasComplete)
        {
            long end = destination.Find(partition)!.End;
            Entry? lacked = source.Find(partition)!.Committed.FirstOrDefault(entry => entry.Offset >= end && entry.WrittenMs < progress.SinceMs);
            world.Require(lacked is null, $"{partition} is said to have been complete without {lacked}");
        }
    }

    /// <summary>Stands in for the disk: only what a file has at its sync counts as saved.</summary>
    public void Sync(FileStream file)
    {
        if (world.Mistake != Mistake.NoSync && Path.GetExtension(file.Name) == ".jsonl" && !Path.GetFileName(file.Name).StartsWith('.'))
        {
            using var reader = new StreamReader(new FileStream(file.Name, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            while (reader.ReadLine() is { } line)
            {
                entries[(int)JsonNode.Parse(line)!["timestamp"]!].IsSaved = true;
            }
        }
    }

    /// <summary>After <c>finish</c>, clients must find here what they would have found in the source.</summary>
    public void RequireSame()
    {
        foreach (var (partition, topic, original) in source.Logs)
        {
            ModelLog? copy = destination.Find(partition);
            world.Require(copy?.End == original.End, $"{partition} ends at {copy?.End}, and not at {original.End}");
            world.Require(destination.Topics.GetValueOrDefault(partition.Topic)?.Mirror is null, $"{partition} is still a copy");
            if (copy is not null)
            {
                var differing = Content(original).ToHashSet();
                differing.SymmetricExceptWith(Content(copy));
                world.Require(differing.Count == 0, $"only one side of {partition} has {differing.FirstOrDefault()}");
            }

            IEnumerable<Entry> Content(ModelLog log) => topic.IsCompacted
                ? Shared(log).GroupBy(static entry => entry.Key).Select(static key => key.Last()).Where(static entry => !entry.IsTombstone)
                : Shared(log);

            // After a rejoin, the copy may start later than the source. The operator has accepted that with --accept records.
            IEnumerable<Entry> Shared(ModelLog log) =>
                log.Committed.Where(entry => entry.Offset >= original.Start && !(IsDisturbed && entry.Offset < copy.Start));
        }

        foreach (var (group, partition, offset) in source.Groups.SelectMany(static group => group.Value.Select(pair => (group.Key, pair.Key, pair.Value))))
        {
            long expected = Math.Min(offset.Offset, source.Find(partition)!.End);
            long found = destination.Group(group).GetValueOrDefault(partition, new GroupOffset(-1)).Offset;
            world.Require(found == expected, $"{group} is at {found} in {partition}, and not at {expected}");
        }
    }

    /// <summary>A committed record between the copy's end and an offset. Compaction may remove records.</summary>
    private Entry? FindSkipped(TopicPartition partition, ModelLog log, long offset) => source.Topics[partition.Topic].IsCompacted
        ? null
        : source.Find(partition)!.Tip?.History().TakeWhile(entry => entry.Offset >= log.End).FirstOrDefault(entry => entry.Offset < offset && entry.IsCommitted);
}
