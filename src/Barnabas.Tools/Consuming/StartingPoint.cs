using System.Text.RegularExpressions;
using Barnabas.Client;
using Barnabas.Client.Consuming;

namespace Barnabas.Tools.Consuming;

/// <summary>What a consumer reads and where it starts. Immutable.</summary>
internal sealed class StartingPoint
{
    /// <summary>The first available offset.</summary>
    public const long Beginning = -2;

    /// <summary>The offset after the last record.</summary>
    public const long End = -1;

    private readonly Action<KafkaConsumer<byte[]?, byte[]?>> _start;

    private StartingPoint(Action<KafkaConsumer<byte[]?, byte[]?>> start) => _start = start;

    public static StartingPoint OfTopic(string topic) => new(consumer => consumer.Subscribe([topic]));

    public static StartingPoint OfPattern(Regex pattern) => new(consumer => consumer.Subscribe(pattern));

    /// <param name="partition">The partition, which is read without a group.</param>
    /// <param name="offset">An offset, <see cref="Beginning"/> or <see cref="End"/>.</param>
    public static StartingPoint OfPartition(TopicPartition partition, long offset) => new(consumer =>
    {
        consumer.Assign([partition]);
        switch (offset)
        {
            case Beginning:
                consumer.SeekToBeginning([partition]);
                break;
            case End:
                consumer.SeekToEnd([partition]);
                break;
            default:
                consumer.Seek(partition, offset);
                break;
        }
    });

    public void Start(KafkaConsumer<byte[]?, byte[]?> consumer) => _start(consumer);
}
