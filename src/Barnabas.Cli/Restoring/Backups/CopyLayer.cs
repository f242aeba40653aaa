using System.Runtime.CompilerServices;
using Barnabas.Broker.Backups;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Tiering.Layout;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>
/// The part of a <see cref="TopicCopy"/> that one point could describe: for each partition some tiered segments, and the packs after
/// them. Immutable.
/// </summary>
internal sealed class CopyLayer
{
    private readonly PartitionPlan[] _partitions;

    /// <summary>For each partition, the offset at which the next layer takes over.</summary>
    private readonly long[] _limits;

    private CopyLayer(RestoreFacts facts, SavedTopic topic, long[]? limits)
    {
        Facts = facts;
        _limits = limits ?? [.. topic.Partitions.Select(static _ => long.MaxValue)];

        // A partition that comes from its segments alone must not begin below its log start.
        var positions = facts.Point!.Point.Logs.Where(log => log.TopicId == topic.Id).ToLookup(
            static log => log.Partition, static log => new SavedPosition(log.TopicId, log.Partition, 0, log.Copy.Start, log.Copy.End));
        _partitions =
        [
            .. topic.Partitions.Select((_, index) => PartitionPlanner.Plan(facts, topic, index, [.. positions[index]], committed: 0, nowMs: 0)),
        ];
    }

    public RestoreFacts Facts { get; }

    public IEnumerable<PartitionReport> Reports => _partitions.Select(static partition => partition.Report);

    public long PackedBytes => _partitions.Sum(static partition => partition.Log.Packed?.Bytes ?? 0);

    public IEnumerable<string> Damage => RestoreWarnings.OfDamage(Facts, _partitions, isCopy: true)
        .Concat(RestoreWarnings.OfMissingStarts(Facts.Cluster, _partitions.Select(static partition => partition.Log)));

    /// <summary>Finds out what the store has of a topic at a point. The last layer needs no limits.</summary>
    public static async Task<CopyLayer> ReadAsync(StoreSurvey survey, Guid backup, ChosenPoint chosen, SavedTopic topic, long[]? limits)
    {
        var facts = new RestoreFacts(chosen.Point.Cluster with { Topics = [topic] }) { Id = backup, Point = chosen, IsCopy = true };
        facts = await survey.WithRecordsAsync(facts, [], ObjectKeys.PrefixOf(topic.Name, topic.Id)).ConfigureAwait(false);
        return new CopyLayer(facts, topic, limits);
    }

    /// <summary>Says what consecutive layers have of a partition together.</summary>
    public static PartitionReport Combine(IReadOnlyList<CopyLayer> layers, int partition)
    {
        List<Hole> holes = [];
        long? start = null;
        long end = 0;
        foreach (CopyLayer layer in layers.Where(layer => layer._limits[partition] > 0))
        {
            PartitionReport report = layer._partitions[partition].Report;
            long limit = layer._limits[partition];
            Hole[] own = start is null ? [.. report.Holes] : [new Hole(end, report.Start), .. report.Holes];
            holes.AddRange(own.Select(hole => hole with { End = Math.Min(hole.End, limit) }).Where(static hole => hole.Start < hole.End));
            start ??= Math.Min(report.Start, limit);
            end = Math.Min(report.Holes.Select(static hole => hole.End).Append(report.End).Max(), limit);
        }

        long lost = holes.Sum(static hole => hole.End - hole.Start);
        return layers[^1]._partitions[partition].Report with { Start = start ?? 0, End = end, Holes = holes, Lost = lost };
    }

    /// <summary>Whether the point commits a producer's transaction that is open at the partition's end.</summary>
    public bool Commits(int partition, long producerId) => _partitions[partition].Log.Packed?.Commits?.Contains(producerId) == true;

    /// <summary>Returns each partition's batches in order. A batch that spans a limit belongs to the next layer.</summary>
    public async IAsyncEnumerable<(int Partition, ReadOnlyMemory<byte> Batch)> ReadAsync(
        RemoteSegments segments, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var scan = new SegmentScan(segments, cancellation);
        foreach (var (log, _, history, _, _) in _partitions.Where(static partition => partition.Log.After is not null))
        {
            long next = log.Start;
            foreach (var segment in Facts.Stored[(log.TopicId, log.Partition)].Segments)
            {
                long end = Math.Min(history.AgreedEnd(segment), _limits[log.Partition]);
                if (end <= Math.Max(next, segment.StartOffset))
                {
                    continue;
                }

                await foreach (ReadOnlyMemory<byte> page in scan.ReadAsync(segment).ConfigureAwait(false))
                {
                    foreach (ReadOnlyMemory<byte> batch in SavedBatches.Each(page).Where(batch => EndOf(batch) > next && EndOf(batch) <= end))
                    {
                        yield return (log.Partition, batch);
                    }
                }

                next = end;
            }
        }

        var reader = new PackReader(segments.Store, Facts.Packs!.Source, cancellation) { Holes = Facts.Packs.Holes };
        await foreach (var (range, batches) in reader.ReadAsync(Facts.Packs.Copies).ConfigureAwait(false))
        {
            foreach (ReadOnlyMemory<byte> batch in SavedBatches.Each(batches))
            {
                yield return (range.Partition, batch);
            }
        }
    }

    private static long EndOf(ReadOnlyMemory<byte> batch) => new RecordBatchHeader(batch.Span).NextOffset;
}
