namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>One ShareFetch or ShareAcknowledge, as it arrived at a broker.</summary>
/// <param name="Process">The broker's incarnation.</param>
/// <param name="Member">The member's id.</param>
/// <param name="Began">When it arrived, in the world's ticks.</param>
/// <param name="Epochs">The leader epoch that the broker knew for each partition then, or -1.</param>
internal sealed record ShareCall(Process Process, string Member, long Began, IReadOnlyDictionary<SourcePartition, int> Epochs)
{
    public static int EpochOf(Process process, SourcePartition partition) =>
        process.Broker?.Partitions.FindTopic(partition.Topic, Guid.Empty)?.Find(partition.Index)?.LeaderEpoch ?? -1;

    public override string ToString() => $"{Member} on {Process.Name}";
}
