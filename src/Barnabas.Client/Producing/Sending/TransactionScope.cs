
namespace Barnabas.Client.Producing.Sending;

/// <summary>
/// The sender's view of the transaction that its batches belong to. With transaction.version 0 and 1, each partition must be added to the transaction before
/// its first batch is sent. Pure logic without I/O; owned by the sender's machine.
/// </summary>
internal sealed class TransactionScope
{
    /// <summary>The last version of Produce whose clients send AddPartitionsToTxn themselves.</summary>
    private const short LastVersionWithAnnouncements = 11;

    private readonly HashSet<TopicPartition> _announced = [];
    private readonly HashSet<TopicPartition> _asked = [];
    private bool _announces;

    public short HighestProduceVersion => _announces ? LastVersionWithAnnouncements : short.MaxValue;

    /// <summary>Starts a new transaction.</summary>
    public void Reset(bool announces)
    {
        _announces = announces;
        _announced.Clear();
        _asked.Clear();
    }

    /// <summary>Whether a batch may be sent to a partition. If not, requests what is missing.</summary>
    public bool Admits(TopicPartition partition, SenderActions actions)
    {
        if (!_announces || _announced.Contains(partition))
        {
            return true;
        }

        if (_asked.Add(partition))
        {
            actions.Announce.Add(partition);
        }

        return false;
    }

    public void OnAnnounced(IEnumerable<TopicPartition> partitions) => _announced.UnionWith(partitions);
}
