using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Sharing;

/// <summary>A partition in a share session. Changed under the session's lock.</summary>
internal sealed class SessionPartition(Guid topicId, int index)
{
    public Guid TopicId => topicId;

    public int Index => index;

    /// <summary>False once the member has forgotten the partition. It may still hold records of it.</summary>
    public bool IsFetched { get; set; }

    /// <summary>Whether the cluster had no such partition when it was added.</summary>
    public bool WasUnknown { get; init; }

    /// <summary>The share partition that the session is attached to, if any.</summary>
    public SharePartitionHost? Leader { get; set; }

    /// <summary>The error in the last response that had the partition; null if there has been none. Only the session's current fetch uses it.</summary>
    public ErrorCode? LastError { get; set; }
}
