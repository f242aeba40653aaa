using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Simulation.Nodes.Queues;

/// <summary>The records that a session has acquired and not acknowledged yet, and the member's verdicts on them.</summary>
internal sealed class HeldRecords(ShareGroup group, Client client)
{
    /// <summary>A record whose value is a multiple of this is released every time, until it is exhausted or its cause is repaired.</summary>
    private const int PoisonEvery = 61;

    private const int RejectEvery = 47;

    /// <summary>The value of each record, or null for a gap.</summary>
    private readonly SortedDictionary<(Guid TopicId, int Partition, long Offset), int?> _values = [];

    public bool IsEmpty => _values.Count == 0;

    public void Clear() => _values.Clear();

    /// <summary>Takes the acquired offsets of a response, and returns the values of those that have a record.</summary>
    public List<int> Add(Guid topicId, ShareFetchResponse.PartitionData fetched)
    {
        Dictionary<long, int> found = [];
        ReadOnlyMemory<byte> batches = fetched.Records.IsNull ? default : fetched.Records.Memory;
        for (; RecordBatchValidator.Check(batches.Span, out int size) == RecordBatchFault.None; batches = batches[size..])
        {
            using var records = BatchRecords.Open(batches[..size], 1 << 20);
            foreach (var record in records)
            {
                if (!records.Header.Attributes.IsControl)
                {
                    found[record.Offset] = BitConverter.ToInt32(record.ValueSpan);
                }
            }
        }

        List<int> values = [];
        foreach (var range in fetched.AcquiredRecords)
        {
            for (long offset = range.FirstOffset; offset <= range.LastOffset; offset++)
            {
                bool isRecord = found.TryGetValue(offset, out int value);
                _values[(topicId, fetched.PartitionIndex, offset)] = isRecord ? value : null;
                values.AddRange(isRecord ? [value] : []);
            }
        }

        return values;
    }

    /// <summary>Decides on some or all records. Those that it does not settle stay, and have their locks renewed if it <paramref name="renews"/>.</summary>
    public List<Acknowledgement> Settle(bool renews)
    {
        int keptPercent = renews ? 70 : group.Misbehaves(client, 25) ? client.Random.Next(100) : 0;
        int releasedPercent = group.Misbehaves(client, 15) ? client.Random.Next(120) : 0;
        List<Acknowledgement> ranges = [];
        foreach (var (key, value) in _values.ToArray())
        {
            bool isKept = value is not null && client.Chance(keptPercent);
            if (isKept && !renews)
            {
                continue;
            }

            AcknowledgeType type = isKept ? AcknowledgeType.Renew
                : value is null ? AcknowledgeType.Gap
                : (value % PoisonEvery == 0 && !group.IsRepaired) || client.Chance(releasedPercent) ? AcknowledgeType.Release
                : value % RejectEvery == 0 ? AcknowledgeType.Reject
                : AcknowledgeType.Accept;
            if (!isKept)
            {
                _values.Remove(key);
            }

            if (ranges is [.., var last] && (last.TopicId, last.Partition, last.Last + 1) == key && client.Chance(95))
            {
                last.Types.Add((sbyte)type);
                ranges[^1] = last with { Last = key.Offset };
            }
            else
            {
                ranges.Add(new(key.TopicId, key.Partition, key.Offset, key.Offset, [(sbyte)type]));
            }
        }

        return ranges.ConvertAll(static range => range.Types.Distinct().Count() == 1 ? range with { Types = [range.Types[0]] } : range);
    }
}
