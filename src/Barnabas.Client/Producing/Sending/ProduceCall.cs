using Barnabas.Client.Clusters;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Network.Brokers;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Producing.Sending;

/// <summary>
/// A produce request with at most one batch per partition. The sender's machine fills it, the loop sends it, and the machine gets it back with its outcome. It
/// has its own encoder, because it is the producer's most frequent request; the bytes are the same as those of <see cref="ProduceRequest"/>.
/// </summary>
internal sealed class ProduceCall(int broker) : IVersionedRequest, IRequest, IResponseReceiver
{
    private const int OverheadBytes = 512;
    private const int BytesBesidesEach = 32;
    private const short FirstWithTransactions = 3;
    private const short FirstFlexible = 9;
    private const short FirstWithTopicIds = 13;

    private readonly List<Entry> _entries = [];
    private short _version;

    public int Broker { get; } = broker;

    /// <summary>The total size of the batches in bytes.</summary>
    public int Bytes { get; private set; }

    public int Count => _entries.Count;

    /// <summary>The approximate size of the encoded request in bytes.</summary>
    public int SizeHint => OverheadBytes + Bytes + (BytesBesidesEach * Count);

    public Acks Acks { get; init; } = Acks.All;

    public int TimeoutMs { get; init; }

    public string? TransactionalId { get; init; }

    /// <summary>The highest version whose rules the producer follows.</summary>
    public short HighestVersion { get; init; } = short.MaxValue;

    /// <summary>When the request was made, in the machine's time.</summary>
    public long SentAtMs { get; init; }

    /// <summary>The outcome; null while the request is in flight.</summary>
    public ProduceOutcome? Outcome { get; set; }

    /// <summary>Called with the outcome, on any thread.</summary>
    public Action<ProduceCall, ProduceOutcome>? OnOutcome { get; set; }

    /// <summary>Whether another broker leads one of its partitions by now.</summary>
    public bool HasOtherLeader => _entries.Exists(entry => entry.Batch.Queue.Sender is { Leader: >= 0 } partition && partition.Leader != Broker);

    /// <summary>Whether other brokers lead all of its partitions by now.</summary>
    public bool HasOnlyOtherLeaders =>
        _entries.TrueForAll(entry => entry.Batch.Queue.Sender is { Leader: >= 0 } partition && partition.Leader != Broker);

    ApiKey IRequest.ApiKey => ApiKey.Produce;

    public ProducerBatch this[int index] => _entries[index].Batch;

    public void Add(ProducerBatch batch, Guid topicId)
    {
        _entries.Add(new(batch, topicId));
        Bytes += batch.Encoded.Length;
    }

    public IRequest In(short version)
    {
        _version = version;
        return this;
    }

    public void Encode(MessageWriter writer, short version)
    {
        bool flexible = version >= FirstFlexible;
        _entries.Sort(static (a, b) => string.CompareOrdinal(a.Topic, b.Topic));
        if (version >= FirstWithTransactions)
        {
            writer.WriteNullableString(TransactionalId, flexible, nameof(TransactionalId));
        }

        writer.WriteInt16((short)Acks);
        writer.WriteInt32(TimeoutMs);
        writer.WriteArrayLength(CountTopics(), flexible);
        for (int i = 0; i < _entries.Count; i = EncodeTopic(writer, version, i))
        {
            // EncodeTopic returns the index at which the next topic starts.
        }

        WriteTags(writer, flexible);
    }

    void IMessage.Decode(ref MessageReader reader, short version) => throw new NotSupportedException("A producer only writes produce requests.");

    /// <summary>Returns the response for one of the batches; null if the broker omitted it.</summary>
    public ProduceResponse.PartitionProduceResponse? ResponseFor(int index, ProduceResponse response)
    {
        Entry entry = _entries[index];
        foreach (var topic in response.Responses)
        {
            if (topic.Name != entry.Topic && (topic.TopicId == Guid.Empty || topic.TopicId != entry.TopicId))
            {
                continue;
            }

            foreach (var answer in topic.PartitionResponses)
            {
                if (answer.Index == entry.Batch.Queue.Partition.Partition)
                {
                    return answer;
                }
            }
        }

        return null;
    }

    /// <summary>Returns the current leaders that the response names for batches sent to the wrong broker (KIP-951).</summary>
    public List<LeaderHint> LeadersIn(ProduceResponse response)
    {
        List<LeaderHint> hints = [];
        for (int i = 0; i < _entries.Count; i++)
        {
            if (ResponseFor(i, response) is { CurrentLeader: { LeaderId: >= 0, LeaderEpoch: >= 0 } leader })
            {
                hints.Add(new(_entries[i].Batch.Queue.Partition, leader.LeaderId, leader.LeaderEpoch));
            }
        }

        return hints;
    }

    void IResponseReceiver.OnResponse(ResponseFrame response)
    {
        ProduceOutcome outcome;
        try
        {
            var reader = new MessageReader(response.Bytes);
            var header = new ResponseHeader();
            header.Decode(ref reader, HeaderVersions.OfResponse(ApiKey.Produce, _version));
            outcome = new(ProduceResponse.Decode(response.Bytes[reader.Position..], _version), null);
        }
        catch (Exception e)
        {
            // Catch everything: later requests to the broker wait for this outcome.
            outcome = new(null, new(ErrorCode.NetworkException, "The response to a produce request cannot be read: " + e.Message, e));
        }

        response.Dispose();
        OnOutcome!(this, outcome);
    }

    void IResponseReceiver.OnFailure(IOException failure) => OnOutcome!(this, new(null, new(ErrorCode.NetworkException, failure.Message, failure)));

    private static void WriteTags(MessageWriter writer, bool flexible)
    {
        if (flexible)
        {
            writer.WriteTaggedFields(null);
        }
    }

    private int CountTopics()
    {
        int topics = 0;
        for (int i = 0; i < _entries.Count; i = EndOfTopic(i))
        {
            topics++;
        }

        return topics;
    }

    private int EndOfTopic(int start)
    {
        int end = start + 1;
        while (end < _entries.Count && _entries[end].Topic == _entries[start].Topic)
        {
            end++;
        }

        return end;
    }

    private int EncodeTopic(MessageWriter writer, short version, int start)
    {
        bool flexible = version >= FirstFlexible;
        if (version >= FirstWithTopicIds)
        {
            writer.WriteUuid(_entries[start].TopicId);
        }
        else
        {
            writer.WriteString(_entries[start].Topic, flexible, nameof(Entry.Topic));
        }

        int end = EndOfTopic(start);
        writer.WriteArrayLength(end - start, flexible);
        for (int i = start; i < end; i++)
        {
            writer.WriteInt32(_entries[i].Batch.Queue.Partition.Partition);
            writer.WriteBytes(_entries[i].Batch.Encoded, flexible);
            WriteTags(writer, flexible);
        }

        WriteTags(writer, flexible);
        return end;
    }

    private readonly record struct Entry(ProducerBatch Batch, Guid TopicId)
    {
        public string Topic => Batch.Queue.Partition.Topic;
    }
}
