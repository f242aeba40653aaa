using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;

namespace Barnabas.Broker.History;

/// <summary>
/// Adds the controller's decisions to a broker's history. The loss of a rack changes more partitions than the history
/// holds, so those of other brokers have a limit: <c>barnabas why</c> asks their replicas too. Runs on the metadata loop.
/// </summary>
internal sealed class DecisionRecorder(int brokerId, NodeHistory history, TimeProvider time)
{
    public const int MaxForeignChanges = 5_000;
    public const int WindowMs = 60_000;

    private long _windowEndMs = long.MinValue;
    private int _foreignChanges;

    public void OnChange(MetadataChange change)
    {
        if (time.MonotonicMs >= _windowEndMs)
        {
            _windowEndMs = time.MonotonicMs + WindowMs;
            _foreignChanges = 0;
        }

        foreach (var decision in TopicEvents.Of(change, IsWanted))
        {
            history.Add(decision);
        }
    }

    private bool IsWanted(PartitionRegistration old, PartitionRegistration now) =>
        now.Replicas.Contains(brokerId) || old.Replicas.Contains(brokerId) || ++_foreignChanges <= MaxForeignChanges;
}
