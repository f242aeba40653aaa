using Barnabas.Protocol.Errors;

namespace Barnabas.Storage.Producers;

/// <summary>
/// The first batches of new producers that the disk has refused. A log accepts an unknown producer at any sequence, so a later batch that is already in flight
/// would overtake the refused one, whose retry could then never succeed. Guarded by the log's append lock.
/// </summary>
internal sealed class RefusedSequences
{
    /// <summary>Clients choose their producer ids, so they must not be able to fill the memory.</summary>
    private const int MaxProducers = 1000;

    /// <summary>A client that has given a batch up moves on to a new epoch. One that does not must not be refused for ever.</summary>
    private const long KeepMs = 600_000;

    private Dictionary<long, (short Epoch, int Sequence, long At)>? _refused;

    public void Add(long producerId, short epoch, int sequence, long now)
    {
        _refused ??= [];
        if (_refused.Count < MaxProducers || _refused.ContainsKey(producerId))
        {
            _refused[producerId] = (epoch, sequence, now);
        }
    }

    /// <summary>Checks the batch of a producer that the log does not know.</summary>
    public ProducerCheck Check(long producerId, short epoch, int sequence) =>
        _refused is not null && _refused.TryGetValue(producerId, out var first) && first.Epoch == epoch && sequence > first.Sequence
            ? ProducerCheck.Refused(
                ErrorCode.OutOfOrderSequenceNumber,
                $"Out of order sequence number for producer {producerId}: received {sequence}, but {first.Sequence} could not be written and has to come first.")
            : ProducerCheck.Accepted;

    public void Remove(long producerId) => _refused?.Remove(producerId);

    public void Expire(long now)
    {
        foreach (var (producerId, first) in _refused ?? [])
        {
            if (now - first.At >= KeepMs)
            {
                Remove(producerId);
            }
        }
    }
}
