using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Groups.Classic;

/// <summary>Reads the topics from the subscriptions that consumers send when they join.</summary>
internal static class SubscribedTopics
{
    public const string ConsumerProtocolType = "consumer";

    /// <summary>Collects the topics of all members. Returns false if a member's metadata is not a subscription.</summary>
    public static bool TryRead(IEnumerable<ClassicMember> members, string protocol, [NotNullWhen(true)] out ImmutableHashSet<string>? topics)
    {
        ImmutableHashSet<string>.Builder all = ImmutableHashSet.CreateBuilder<string>(StringComparer.Ordinal);
        topics = null;
        try
        {
            foreach (ClassicMember member in members)
            {
                all.UnionWith(Read(member.Metadata(protocol) ?? default));
            }
        }
        catch (ProtocolException)
        {
            // This is not an error for the coordinator: members may exchange anything they like under this protocol name.
            return false;
        }

        topics = all.ToImmutable();
        return true;
    }

    /// <summary>Reads a subscription. All versions, including future ones, start with the fields of version 0.</summary>
    private static List<string> Read(ReadOnlyMemory<byte> metadata)
    {
        MessageReader reader = new(metadata) { MaxElements = ElementLimit.Ordinary };
        _ = reader.ReadInt16();
        ConsumerProtocolSubscription subscription = new();
        subscription.Decode(ref reader, 0);
        return subscription.Topics;
    }
}
