using Barnabas.Client.Consuming.Assignors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Consuming.Groups;

/// <summary>
/// Encodes and decodes the consumers' own data in the byte fields of JoinGroup and SyncGroup: a two-byte version and a message. Versions later than the last
/// known one are read as that one. Stateless.
/// </summary>
internal static class ConsumerProtocolCodec
{
    public static byte[] Encode(ConsumerProtocolSubscription subscription) => Encode(subscription, ConsumerProtocolSubscription.HighestVersion);

    public static byte[] Encode(IReadOnlyList<TopicPartition> assigned) => Encode(
        new ConsumerProtocolAssignment
        {
            AssignedPartitions = [.. assigned.GroupBy(static p => p.Topic)
                .Select(static topic => new ConsumerProtocolAssignment.TopicPartition { Topic = topic.Key, Partitions = [.. topic.Select(static p => p.Partition)] })],
        },
        ConsumerProtocolAssignment.HighestVersion);

    public static GroupMember ToMember(JoinGroupResponse.JoinGroupResponseMember member)
    {
        var subscription = Decode(member.Metadata, ConsumerProtocolSubscription.HighestVersion, new ConsumerProtocolSubscription());
        return new(
            member.MemberId,
            member.GroupInstanceId,
            subscription.Topics,
            [.. subscription.OwnedPartitions.SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Topic, partition)))],
            subscription.GenerationId,
            subscription.RackId,
            subscription.UserData);
    }

    /// <summary>Empty if the leader assigned nothing to this member.</summary>
    public static List<TopicPartition> DecodeAssignment(ReadOnlyMemory<byte> bytes) => bytes.IsEmpty
        ? []
        : [.. Decode(bytes, ConsumerProtocolAssignment.HighestVersion, new ConsumerProtocolAssignment()).AssignedPartitions
            .SelectMany(static topic => topic.Partitions.Select(partition => new TopicPartition(topic.Topic, partition)))];

    private static byte[] Encode(IMessage message, short version)
    {
        using var writer = new MessageWriter();
        writer.WriteInt16(version);
        message.Encode(writer, version);
        return writer.WrittenSpan.ToArray();
    }

    private static T Decode<T>(ReadOnlyMemory<byte> bytes, short highest, T message)
        where T : IMessage
    {
        var reader = new MessageReader(bytes);
        short version = reader.ReadInt16();
        message.Decode(ref reader, Math.Min(version, highest));
        return message;
    }
}
