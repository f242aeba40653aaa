using Barnabas.Client;
using Barnabas.Protocol.Records;

namespace Barnabas.Tools.Verifying;

/// <summary>Compares the records in the replicas of one partition, starting at an offset. A pure state machine. Owned by one run.</summary>
internal sealed class ReplicaComparison(TopicPartition partition, long offset)
{
    private readonly List<(int Broker, long HighWatermark, List<Batch> Batches)> _fetched = [];

    public TopicPartition Partition { get; } = partition;

    /// <summary>All replicas are equal below this offset.</summary>
    public long Offset { get; private set; } = offset;

    /// <summary>The number of committed offsets that have not been compared yet.</summary>
    public long Lag { get; private set; }

    /// <summary>Adds a replica's batches, starting at <see cref="Offset"/>. The last batch may be incomplete.</summary>
    public void Add(int broker, long highWatermark, ReadOnlySpan<byte> records)
    {
        List<Batch> batches = [];
        var walk = new RecordBatchEnumerator(records);
        while (walk.MoveNext())
        {
            batches.Add(new(walk.Current.LastOffset, walk.Current.Crc));
        }

        lock (_fetched)
        {
            _fetched.Add((broker, highWatermark, batches));
        }
    }

    /// <summary>
    /// Compares, batch by batch, the records that all replicas have committed. Returns the differences in the wording of Apache Kafka's tool.
    /// </summary>
    /// <param name="isOver">Whether the replicas have different offsets, so that there is nothing more to compare.</param>
    public List<string> Compare(out bool isOver)
    {
        isOver = false;
        List<string> differences = [];
        _fetched.Sort(static (one, other) => one.Broker.CompareTo(other.Broker));
        for (int i = 0; _fetched.Count > 0 && _fetched.TrueForAll(replica => i < replica.Batches.Count && replica.Batches[i].LastOffset < replica.HighWatermark); i++)
        {
            var (first, _, batches) = _fetched[0];
            foreach (var (broker, _, others) in _fetched.Skip(1))
            {
                if (others[i].LastOffset != batches[i].LastOffset)
                {
                    differences.Add($"partition {Partition}: replica {first}'s offset {batches[i].LastOffset} doesn't match replica {broker}'s offset {others[i].LastOffset}");
                    isOver = true;
                    return differences;
                }

                if (others[i].Crc != batches[i].Crc)
                {
                    differences.Add(
                        $"partition {Partition} has unmatched checksum at offset {others[i].LastOffset}; replica {first}'s checksum {batches[i].Crc}; replica {broker}'s checksum {others[i].Crc}");
                }
            }

            Offset = batches[i].LastOffset + 1;
        }

        Lag = _fetched.Select(static replica => replica.HighWatermark).DefaultIfEmpty(-1).Max() - Offset;
        _fetched.Clear();
        return differences;
    }

    private readonly record struct Batch(long LastOffset, uint Crc);
}
