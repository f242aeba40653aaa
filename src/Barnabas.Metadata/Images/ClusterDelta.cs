using System.Collections.Immutable;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Images;

/// <summary>Changes to broker and controller registrations. Owned by whoever owns the <see cref="MetadataDelta"/>.</summary>
internal sealed class ClusterDelta(ClusterImage image)
{
    private readonly SortedDictionary<int, BrokerRegistration?> _brokers = [];
    private readonly SortedDictionary<int, ControllerRegistration?> _controllers = [];

    /// <summary>New registrations by broker id; null if the broker was unregistered.</summary>
    public IReadOnlyDictionary<int, BrokerRegistration?> ChangedBrokers => _brokers;

    internal void Replay(RegisterBrokerRecord record)
    {
        BrokerRegistration? replaced = Current(record.BrokerId);
        long? previousEpoch = replaced?.Epoch == record.BrokerEpoch ? replaced.PreviousEpoch : replaced?.Epoch;
        _brokers[record.BrokerId] = BrokerRegistration.FromRecord(record) with { PreviousEpoch = previousEpoch };
    }

    internal void Replay(UnregisterBrokerRecord record)
    {
        Require(record.BrokerId, record.BrokerEpoch, nameof(UnregisterBrokerRecord));
        _brokers[record.BrokerId] = null;
    }

    internal void Replay(FenceBrokerRecord record) =>
        _brokers[record.Id] = Require(record.Id, record.Epoch, nameof(FenceBrokerRecord)) with { Fenced = true };

    internal void Replay(UnfenceBrokerRecord record) =>
        _brokers[record.Id] = Require(record.Id, record.Epoch, nameof(UnfenceBrokerRecord)) with { Fenced = false };

    internal void Replay(BrokerRegistrationChangeRecord record)
    {
        BrokerRegistration broker = Require(record.BrokerId, record.BrokerEpoch, nameof(BrokerRegistrationChangeRecord));
        _brokers[record.BrokerId] = broker with
        {
            // 1 means fence, -1 unfence and 0 no change.
            Fenced = record.Fenced == 0 ? broker.Fenced : record.Fenced > 0,
            InControlledShutdown = broker.InControlledShutdown || record.InControlledShutdown > 0,
            Directories = record.LogDirs.Count > 0 ? [.. record.LogDirs] : broker.Directories,
            CordonedDirectories = record.CordonedLogDirs is { } cordoned ? ImmutableArray.CreateRange(cordoned) : broker.CordonedDirectories,
        };
    }

    internal void Replay(RegisterControllerRecord record) => _controllers[record.ControllerId] = ControllerRegistration.FromRecord(record);

    internal void Replay(UnregisterControllerRecord record) => _controllers[record.ControllerId] = null;

    internal ClusterImage Apply() => new(Apply(image.Brokers, _brokers), Apply(image.Controllers, _controllers));

    private static ImmutableSortedDictionary<int, T> Apply<T>(ImmutableSortedDictionary<int, T> before, SortedDictionary<int, T?> changes)
        where T : class
    {
        ImmutableSortedDictionary<int, T>.Builder nodes = before.ToBuilder();
        foreach ((int id, T? registration) in changes)
        {
            if (registration is null)
            {
                nodes.Remove(id);
            }
            else
            {
                nodes[id] = registration;
            }
        }

        return nodes.ToImmutable();
    }

    private BrokerRegistration? Current(int id) => _brokers.TryGetValue(id, out var changed) ? changed : image.Broker(id);

    private BrokerRegistration Require(int id, long epoch, string record)
    {
        BrokerRegistration? broker = Current(id);
        if (broker is null)
        {
            throw new MetadataRecordException($"A {record} names broker {id}, which is not registered.");
        }

        return broker.Epoch == epoch
            ? broker
            : throw new MetadataRecordException($"A {record} names epoch {epoch} of broker {id}, which is registered with epoch {broker.Epoch}.");
    }
}
