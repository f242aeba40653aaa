using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;

namespace Barnabas.Operations.Offsets;

/// <summary>Plans and commits new offsets of a group, for the tools and the console. Thread-safe.</summary>
internal sealed class GroupSeek(IAdminClient admin, ListOffsetsOptions options, CancellationToken cancellation)
{
    private const int LagReads = 3;

    private readonly OffsetLookup _offsets = new(admin, options, cancellation);

    /// <exception cref="KafkaException">A leader does not respond, or there is no offset to shift.</exception>
    public async Task<SeekStep[]> PlanAsync(
        TopicPartition[] partitions, Func<TopicPartition, SeekTarget> targetOf, IReadOnlyDictionary<TopicPartition, long?> committed)
    {
        // The ends come first, so that a record that arrives during the search by time is not skipped.
        var ends = await _offsets.FindAsync(partitions, OffsetSpec.Latest).ConfigureAwait(false);
        var starts = await _offsets.FindAsync(partitions, OffsetSpec.Earliest).ConfigureAwait(false);
        Dictionary<TopicPartition, long?> atTime = [];
        foreach (var same in partitions.GroupBy(targetOf).Where(static same => same.Key.To == SeekTarget.Kind.Time))
        {
            var time = OffsetSpec.ForTimestamp(Math.Max(0, same.Key.Value));
            foreach (var (partition, offset) in await _offsets.FindAsync([.. same], time).ConfigureAwait(false))
            {
                atTime[partition] = offset < 0 ? null : offset;
            }
        }

        return Array.ConvertAll(partitions, id => new SeekStep(id, committed.GetValueOrDefault(id), Wanted(id), starts[id], ends[id]));

        long? Wanted(TopicPartition id) => targetOf(id) switch
        {
            (SeekTarget.Kind.Earliest, _) => starts[id],
            (SeekTarget.Kind.Latest, _) => ends[id],
            (SeekTarget.Kind.Time, _) => atTime[id],
            (SeekTarget.Kind.Offset, var offset) => offset,
            (_, var shift) when committed.GetValueOrDefault(id) is { } from => long.CreateSaturating((Int128)from + shift),
            _ => throw new KafkaException(
                ErrorCode.InvalidRequest, $"Cannot shift offset for partition {id} since there is no current committed offset"),
        };
    }

    /// <summary>What it would mean now to commit these offsets.</summary>
    public async Task<SeekStep[]> ReviewAsync(string group, bool isQueue, Dictionary<TopicPartition, long> offsets)
    {
        TopicPartition[] partitions = [.. offsets.Keys];
        var committed = isQueue ? [] : await _offsets.CommittedAsync(group).ConfigureAwait(false);
        var steps = await PlanAsync(
            partitions,
            id => new SeekTarget(SeekTarget.Kind.Offset, offsets[id]),
            committed.ToDictionary(static pair => pair.Key, static long? (pair) => pair.Value)).ConfigureAwait(false);
        return isQueue ? await OfQueueAsync(group, steps).ConfigureAwait(false) : steps;
    }

    /// <summary>Adds a queue's start offsets, and the records that it has settled after them.</summary>
    public async Task<SeekStep[]> OfQueueAsync(string group, SeekStep[] steps)
    {
        // Brokers report only the lag. A record that arrives between the two calls lowers the result, so the highest counts.
        TopicPartition[] partitions = Array.ConvertAll(steps, static step => step.Partition);
        for (int read = 0; read < LagReads; read++)
        {
            var ends = await _offsets.FindAsync(partitions, OffsetSpec.Latest).ConfigureAwait(false);
            var queue = (await admin.ListShareGroupOffsetsAsync(group, null, null, cancellation).ConfigureAwait(false)).EnsureSuccess();
            steps = Array.ConvertAll(steps, step => queue.GetValueOrDefault(step.Partition) is not { } state ? step : step with
            {
                From = state.StartOffset,
                Settled = ends[step.Partition] - Math.Max(state.StartOffset, step.Start) - state.Lag is { } settled
                    ? Math.Max(settled, step.Settled ?? 0)
                    : null,
            });
        }

        return steps;
    }

    /// <exception cref="KafkaException">With NON_EMPTY_GROUP if the group has members.</exception>
    public async Task ApplyAsync(string group, bool isQueue, Dictionary<TopicPartition, long> offsets)
    {
        var commits = offsets.ToDictionary(static pair => pair.Key, static pair => new OffsetAndMetadata(pair.Value));
        var outcomes = isQueue
            ? await admin.AlterShareGroupOffsetsAsync(group, offsets, options, cancellation).ConfigureAwait(false)
            : await admin.AlterConsumerGroupOffsetsAsync(group, commits, options, cancellation).ConfigureAwait(false);
        if (outcomes.Failures.Any(static failure => failure.Value.Code is ErrorCode.UnknownMemberId or ErrorCode.NonEmptyGroup))
        {
            throw new KafkaException(ErrorCode.NonEmptyGroup, "The group has members. Stop its consumers, then reset the offsets.");
        }

        outcomes.EnsureSuccess();
    }
}
