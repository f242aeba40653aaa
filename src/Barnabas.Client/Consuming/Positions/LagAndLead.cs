using System.Diagnostics.Metrics;

namespace Barnabas.Client.Consuming.Positions;

/// <summary>
/// Lag and lead of a consumer: its distance, in records, from the end and from the beginning of its partitions, as of the last fetch of each. Thread-safe.
/// </summary>
internal sealed class LagAndLead(Assignment assignment, IsolationLevel isolation)
{
    /// <summary>One measurement per partition.</summary>
    public IEnumerable<Measurement<long>> Lags() => Measure(state => state.LagFor(isolation));

    /// <summary>One measurement per partition.</summary>
    public IEnumerable<Measurement<long>> Leads() => Measure(static state => state.Lead);

    /// <summary>Empty if no partition's lag is known.</summary>
    public IEnumerable<Measurement<long>> LargestLag() => All(state => state.LagFor(isolation)) is { Count: > 0 } all ? [new(all.Max(static one => one.Records))] : [];

    /// <summary>Empty if no partition's lead is known.</summary>
    public IEnumerable<Measurement<long>> SmallestLead() => All(static state => state.Lead) is { Count: > 0 } all ? [new(all.Min(static one => one.Records))] : [];

    private IEnumerable<Measurement<long>> Measure(Func<PartitionState, long?> distance) =>
        All(distance).Select(static one => new Measurement<long>(one.Records, new("topic", one.Partition.Topic), new("partition", one.Partition.Partition)));

    private List<(TopicPartition Partition, long Records)> All(Func<PartitionState, long?> distance)
    {
        lock (assignment.Gate)
        {
            return [.. assignment.All.Select(state => (state.Partition, Records: distance(state))).Where(static one => one.Records is not null).Select(static one => (one.Partition, one.Records!.Value))];
        }
    }
}
