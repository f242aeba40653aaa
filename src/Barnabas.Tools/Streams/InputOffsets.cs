using Barnabas.Client;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Operations.Offsets;
using Barnabas.Tools.Groups;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Streams;

/// <summary>Plans the new offsets of an application's input partitions, by the scenario that the flags choose. Changes nothing. Owned by one run.</summary>
internal sealed class InputOffsets(StreamsResetTool flags, Invocation run, OffsetLookup offsets, string group, AutoOffsetReset withoutCommit)
{
    private readonly List<string> _remarks = [];

    /// <summary>Apache Kafka's sentences about the partitions that did not get the requested offset.</summary>
    public IReadOnlyList<string> Remarks => _remarks;

    public async Task<Dictionary<TopicPartition, long>> PlanAsync(TopicPartition[] partitions)
    {
        if (partitions.Length == 0)
        {
            return [];
        }

        if (run.Get(flags.ToOffset) is { } offset)
        {
            return await WithinRangeAsync(partitions, _ => offset).ConfigureAwait(false);
        }

        if (run.Get(flags.ShiftBy) is { } shift)
        {
            var positions = await PositionsAsync(partitions).ConfigureAwait(false);
            return await WithinRangeAsync(partitions, partition => long.CreateSaturating((Int128)positions[partition] + shift)).ConfigureAwait(false);
        }

        if (run.Get(flags.FromFile) is { } path)
        {
            var planned = Load(path, partitions);
            return await WithinRangeAsync(partitions, partition => planned[partition]).ConfigureAwait(false);
        }

        long? timestamp = run.Get(flags.ToDatetime) is { } time ? TimeArguments.Instant(flags.ToDatetime.Name, time)
            : run.Get(flags.ByDuration) is { } duration ? run.Context.NowMs - TimeArguments.Duration(flags.ByDuration.Name, duration)
            : null;
        return timestamp is null
            ? await offsets.FindAsync(partitions, run.Has(flags.ToLatest) ? OffsetSpec.Latest : OffsetSpec.Earliest).ConfigureAwait(false)
            : await offsets.ByTimeAsync(partitions, timestamp.Value, RemarkOnEmpty).ConfigureAwait(false);
    }

    private void RemarkOnEmpty(TopicPartition partition) => _remarks.Add(
        $"Partition {partition.Partition} from topic {partition.Topic} is empty, without a committed record. Falling back to latest known offset.");

    /// <summary>Where a consumer of the group would start.</summary>
    private async Task<Dictionary<TopicPartition, long>> PositionsAsync(TopicPartition[] partitions)
    {
        var committed = await offsets.CommittedAsync(group, requireStable: true).ConfigureAwait(false);
        TopicPartition[] rest = [.. partitions.Except(committed.Keys)];
        if (withoutCommit.IsNone && rest.Length > 0)
        {
            throw new ToolException($"{rest[0]} has no committed offset to shift, and auto.offset.reset is none.");
        }

        var starts = withoutCommit == AutoOffsetReset.Earliest ? offsets.FindAsync(rest, OffsetSpec.Earliest)
            : withoutCommit == AutoOffsetReset.Latest ? offsets.FindAsync(rest, OffsetSpec.Latest)
            : offsets.ByTimeAsync(rest, run.Context.NowMs - (long)withoutCommit.Duration.TotalMilliseconds, RemarkOnEmpty);
        return committed.Concat(await starts.ConfigureAwait(false)).ToDictionary();
    }

    private Dictionary<TopicPartition, long> Load(string path, TopicPartition[] partitions)
    {
        var planned = ResetPlanCsv.Load(path, [group], run.Context.Error)[group];
        if (partitions.Except(planned.Keys).ToArray() is [_, ..] missing)
        {
            throw new ToolException($"--from-file: {path} has no offset for {string.Join(", ", missing)}. It needs one for every input partition.");
        }

        return planned.Keys.Except(partitions).ToArray() is [_, ..] extra
            ? throw new ToolException($"--from-file: {path} has offsets for partitions that are not in --input-topics: {string.Join(", ", extra)}.")
            : planned;
    }

    private async Task<Dictionary<TopicPartition, long>> WithinRangeAsync(TopicPartition[] partitions, Func<TopicPartition, long> wanted)
    {
        var first = await offsets.FindAsync(partitions, OffsetSpec.Earliest).ConfigureAwait(false);
        var end = await offsets.FindAsync(partitions, OffsetSpec.Latest).ConfigureAwait(false);
        Dictionary<TopicPartition, long> bounded = [];
        foreach (var partition in partitions)
        {
            long offset = bounded[partition] = wanted(partition);
            // Apache Kafka's tool also remarks on an offset that equals a bound.
            if (offset >= end[partition] || offset <= first[partition])
            {
                (string which, bounded[partition]) = offset >= end[partition]
                    ? ("higher than latest", end[partition])
                    : ("lower than earliest", first[partition]);
                _remarks.Add($"New offset ({offset}) is {which} offset. Value will be set to {bounded[partition]}");
            }
        }

        return bounded;
    }
}
