namespace Barnabas.Coordination.Groups;

/// <summary>The protocol that a group's members speak.</summary>
internal enum GroupType
{
    Classic,
    Consumer,

    /// <summary>A share group (KIP-932).</summary>
    Share,

    /// <summary>A Streams group (KIP-1071).</summary>
    Streams,
}
