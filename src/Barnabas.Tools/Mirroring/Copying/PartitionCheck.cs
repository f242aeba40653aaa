using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Copying;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Comparing;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>
/// What both clusters have of a partition before it is copied. It stays true while the source's leader keeps its epoch and
/// its connection, because a log is only cut back or replaced when one of them changes. Immutable.
/// </summary>
internal sealed record PartitionCheck(PartitionCopy Copy, Moment At, Leader Leader, long Connection)
{
    /// <summary>Where the copy was known to end before the check.</summary>
    public long RecordedEnd { get; init; }

    /// <summary>Where the source was known to end before the check.</summary>
    public long RecordedSourceEnd { get; init; }

    public long CopyStart { get; init; }

    public long CopyEnd { get; init; }

    public long SourceStart { get; init; }

    public long SourceStableEnd { get; init; }

    public long SourceEnd { get; init; }

    /// <summary>A clause that says how the newest records differ; null if they do not.</summary>
    public string? Difference { get; init; }

    /// <summary>Whether both sides have a record that could be compared.</summary>
    public bool SharesRecord { get; init; }

    /// <inheritdoc cref="LogComparison.HasDoubtfulKeys"/>
    public bool HasDoubtfulKeys { get; init; }

    /// <summary>Returns the checks that could be made. The other partitions are told why not.</summary>
    public static async Task<PartitionCheck[]> MakeAsync(MirrorSession session, IMirrorSource source, IReadOnlyList<PartitionCopy> copies)
    {
        Moment at = session.Clock.Now;
        var checks = await ConnectAsync(source, copies, at).ConfigureAwait(false);
        CopyResult[] ends = await session.Destination.AppendAsync([.. checks.Select(static check => check.Copy.Append(null))], session.Stop)
            .ConfigureAwait(false);
        checks = Keep(checks, (check, index) => ends[index].Error == ErrorCode.None
            ? check with { CopyEnd = ends[index].LogEnd }
            : throw session.Destination.WriteError(check.Copy.Partition.Topic, ends[index]));

        // The copy's end was read first, so another run cannot make the source seem shorter.
        TopicPartition[] partitions = [.. checks.Select(static check => check.Copy.Partition)];
        Outcomes<TopicPartition, long>[] bounds = await Task.WhenAll(
            session.Destination.OffsetsAsync(partitions, LogBound.Start),
            source.OffsetsAsync(partitions, LogBound.Start),
            source.OffsetsAsync(partitions, LogBound.StableEnd),
            source.OffsetsAsync(partitions, LogBound.End)).ConfigureAwait(false);
        checks = Keep(checks, (check, _) => check with
        {
            CopyStart = bounds[0][check.Copy.Partition].Value,
            SourceStart = bounds[1][check.Copy.Partition].Value,
            SourceStableEnd = bounds[2][check.Copy.Partition].Value,
            SourceEnd = bounds[3][check.Copy.Partition].Value,
        });

        var compared = new PartitionCheck?[checks.Length];
        foreach (var alike in checks.Index().GroupBy(static one => one.Item.Copy.Plan.ChecksAtOnce))
        {
            await MirrorSession.ForEachAsync([.. alike], CompareOneAsync, atOnce: alike.Key).ConfigureAwait(false);
        }

        return [.. compared.OfType<PartitionCheck>()];

        async Task CompareOneAsync((int Index, PartitionCheck Item) one)
        {
            try
            {
                compared[one.Index] = await one.Item.CompareAsync(session, source).ConfigureAwait(false);
            }
            catch (KafkaException e)
            {
                one.Item.Copy.Fail(e.Message);
            }
        }
    }

    private static async Task<PartitionCheck[]> ConnectAsync(IMirrorSource source, IReadOnlyList<PartitionCopy> copies, Moment at)
    {
        var byBroker = copies.GroupBy(static copy => copy.SourceLeader.Broker);
        var checks = await Task.WhenAll(byBroker.Select(async led =>
        {
            try
            {
                long connection = led.Key >= 0
                    ? await source.ConnectAsync(led.Key).ConfigureAwait(false)
                    : throw source.NoLeader(led.First().Partition);
                return led.Select(copy => new PartitionCheck(copy, at, copy.SourceLeader, connection)
                {
                    RecordedEnd = copy.Report()?.End ?? 0,
                    RecordedSourceEnd = copy.Report()?.SourceEnd ?? 0,
                });
            }
            catch (KafkaException e)
            {
                led.ToList().ForEach(copy => copy.Fail(e.Message));
                return [];
            }
        })).ConfigureAwait(false);
        return [.. checks.SelectMany(static some => some)];
    }

    private static PartitionCheck[] Keep(PartitionCheck[] checks, Func<PartitionCheck, int, PartitionCheck> extend)
    {
        List<PartitionCheck> kept = [];
        foreach (var (index, check) in checks.Index())
        {
            try
            {
                kept.Add(extend(check, index));
            }
            catch (KafkaException e)
            {
                check.Copy.Fail(e.Message);
            }
        }

        return [.. kept];
    }

    private async Task<PartitionCheck> CompareAsync(MirrorSession session, IMirrorSource source)
    {
        TopicPlan plan = Copy.Plan;
        var there = new LogSide(session, source, plan.Source!, Copy.Partition.Partition) { IsPinned = true };
        var here = there with { Cluster = session.Destination, Topic = plan.Copy! };
        long floor = Math.Max(SourceStart, CopyStart);
        long to = Math.Min(SourceStableEnd, CopyEnd);
        var comparison = new LogComparison(there, here, plan.IsCompacted);
        string? difference = await comparison.FindNewestDifferenceAsync(floor, to).ConfigureAwait(false);
        return this with { Difference = difference, SharesRecord = comparison.Shared > 0, HasDoubtfulKeys = comparison.HasDoubtfulKeys };
    }
}
